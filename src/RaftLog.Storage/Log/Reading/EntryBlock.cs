using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Consecutive entries that one replica sends to another replica for a repair. The entries are encoded as in a segment
/// file, and their CRC chain starts with the seed 0.
/// </summary>
public sealed class EntryBlock
{
    private EntryBlock(List<(LogEntry Entry, ReadOnlyMemory<byte> Payload)> entries) => Entries = entries;

    /// <summary>At least one entry. Each payload is held separately from its entry, in unpooled memory.</summary>
    public IReadOnlyList<(LogEntry Entry, ReadOnlyMemory<byte> Payload)> Entries { get; }

    /// <summary>Encodes entries. The caller releases the result.</summary>
    public static Payload Encode(EntryLease lease, PayloadPool pool)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(pool);
        var block = pool.Rent(checked((int)(lease.PayloadBytes + ((long)lease.Entries.Count * EntryHeader.Length))));
        var rest = block.Span;
        var chain = 0u;
        foreach (var entry in lease.Entries)
        {
            chain = EncodedEntries.Write(rest, entry, chain);
            rest = rest[(EntryHeader.Length + entry.PayloadLength)..];
        }

        return block;
    }

    /// <summary>
    /// Copies and validates a block. Returns null if it is empty, fails a CRC, or has entries that do not follow each
    /// other.
    /// </summary>
    public static EntryBlock? TryDecode(ReadOnlySpan<byte> bytes)
    {
        var entries = new List<(LogEntry, ReadOnlyMemory<byte>)>();
        EntryHeader? previous = null;
        for (ReadOnlyMemory<byte> rest = bytes.ToArray(); !rest.IsEmpty; )
        {
            if (rest.Length < EntryHeader.Length || !EntryHeader.IsChainedTo(rest.Span, previous?.HeaderCrc ?? 0))
                return null;
            var header = EntryHeader.Read(rest.Span);
            if (!IsWellFormed(header) || header.EntryLength > rest.Length)
                return null;
            if (
                previous is { } before
                && (
                    header.Index != before.NextIndex
                    || header.BaseOffset != before.EndOffset
                    || header.Term < before.Term
                )
            )
                return null;
            var payload = rest.Slice(EntryHeader.Length, header.PayloadLength);
            if (header.PayloadProblem(payload.Span) is not null)
                return null;
            entries.Add((header.ToEntry(null), payload));
            (previous, rest) = (header, rest[(int)header.EntryLength..]);
        }

        return entries.Count > 0 ? new EntryBlock(entries) : null;
    }

    /// <summary>
    /// Returns the entries that overlap an index range with an exclusive end; null if there are none.
    /// </summary>
    public EntryBlock? Slice(LogIndex from, LogIndex end) =>
        Entries.Where(each => each.Entry.LastIndex >= from && each.Entry.Index < end).ToList() is [_, ..] entries
            ? new EntryBlock(entries)
            : null;

    private static bool IsWellFormed(in EntryHeader header) =>
        header
            is {
                Version: EntryHeader.CurrentVersion,
                Kind: >= EntryKind.Data and <= EntryKind.Gap,
                PayloadLength: >= 0,
                IndexSpan: >= 1,
                RecordSpan: >= 0
            }
        && (header.Kind == EntryKind.Gap ? header.PayloadLength == 0 : header.IndexSpan == 1);
}
