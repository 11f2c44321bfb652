using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Writes and reads entries in the encoding of <see cref="EntryBlock"/> without copying them. The caller verifies a
/// checksum of the whole block before reading it.
/// </summary>
public static class EncodedEntries
{
    /// <summary>Writes an entry's header and payload, and returns the chain value for the block's next entry.</summary>
    /// <param name="destination">Has room for the header and the payload.</param>
    /// <param name="chain">0 for the first entry of a block.</param>
    public static uint Write(Span<byte> destination, in LogEntry entry, uint chain)
    {
        entry.PayloadSpan.CopyTo(destination[EntryHeader.Length..]);
        return EntryHeader.Write(destination, entry, syncedIndex: LogIndex.Zero, chain, segmentSeed: 0);
    }

    /// <summary>Enumerates a block's entries. Each payload is a slice of the block.</summary>
    public static IEnumerable<(LogEntry Entry, ReadOnlyMemory<byte> Payload)> Read(ReadOnlyMemory<byte> block)
    {
        while (!block.IsEmpty)
        {
            var header = EntryHeader.Read(block.Span);
            yield return (header.ToEntry(null), block.Slice(EntryHeader.Length, header.PayloadLength));
            block = block[(int)header.EntryLength..];
        }
    }

    /// <summary>Leases a block's batches by the rules of <see cref="PartitionLog.TryReadTail"/>.</summary>
    public static LogReadStatus ReadBatches(
        Payload block,
        Offset from,
        Offset endExclusive,
        int bytesMax,
        bool atLeastOne,
        BatchLease into
    )
    {
        var empty = new EmptyRange(from, endExclusive);
        foreach (var (entry, payload) in Read(block.Memory))
        {
            if (entry.EndOffset <= from)
                continue;
            if (entry.Kind != EntryKind.Data || BatchFields.IsEmpty(payload.Span))
            {
                empty.Skip(entry.BaseOffset, entry.EndOffset, entry.Term);
                continue;
            }

            if (entry.EndOffset > endExclusive)
                break;
            empty.Clear();
            if (into.TotalBytes + payload.Length > bytesMax && !(atLeastOne && into.Batches.Count == 0))
                break;
            into.Add(payload, block, entry.BaseOffset, entry.EndOffset);
        }

        return empty.CompleteRead(into, bytesMax, atLeastOne);
    }
}
