using System.Runtime.InteropServices;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Encodes the entries that follow an AppendEntries message: a varint count, then each entry as
/// <code>
/// kind u8 · index − expected index · index span · term − previous term · base offset − expected offset · record span
/// · append time − previous append time · payload length · payload
/// </code>
/// All fields except the kind and the payload are varints. Deltas and the record span are zig-zag encoded. The first
/// entry is expected at the message's previous index + 1, in the message's term, at offset 0 and time 0. For
/// consecutive entries, every delta except the time is usually one zero byte. Replica-local fields (synced index,
/// checksum chain) are not sent.
/// </summary>
internal static class EntryCodec
{
    /// <summary>The minimum size of an entry: eight one-byte fields.</summary>
    internal const int EntryBytesMin = 8;

    /// <summary>Writes the entries and takes over the reference to each payload.</summary>
    internal static void Write(FrameBuffer buffer, in RaftMessage message, List<LogEntry> entries)
    {
        buffer.WriteUnsigned((ulong)entries.Count);
        var expected = Expected.After(message);
        foreach (ref readonly var entry in CollectionsMarshal.AsSpan(entries))
        {
            buffer.WriteByte((byte)entry.Kind);
            buffer.WriteSigned(unchecked(entry.Index.Value - expected.Index));
            buffer.WriteUnsigned((uint)entry.IndexSpan);
            buffer.WriteSigned((long)entry.Term.Value - expected.Term);
            buffer.WriteSigned(unchecked(entry.BaseOffset.Value - expected.Offset));
            buffer.WriteSigned(entry.RecordSpan);
            buffer.WriteSigned(unchecked(entry.AppendTimeMs - expected.TimeMs));
            buffer.WriteUnsigned((ulong)entry.PayloadLength);
            if (entry.PayloadLength > 0)
                buffer.WritePayload(entry.Payload!);
            else
                entry.Payload?.Release();
            expected = Expected.After(entry);
        }
    }

    /// <summary>Estimates the encoded size of the entries.</summary>
    internal static long EstimateBytes(List<LogEntry> entries)
    {
        var bytes = 0L;
        foreach (ref readonly var entry in CollectionsMarshal.AsSpan(entries))
            bytes += entry.PayloadLength + 24;
        return bytes;
    }

    /// <summary>
    /// Reads the entries. The caller owns one reference to each payload. On failure, all payloads are released.
    /// </summary>
    internal static bool TryRead(
        ref BodyReader reader,
        in RaftMessage message,
        PayloadPool pool,
        out LogEntry[] entries
    )
    {
        entries = [];
        if (!reader.TryLength(out var count) || count > reader.Remaining / EntryBytesMin)
            return false;
        if (count == 0)
            return true;
        var read = new LogEntry[count];
        var expected = Expected.After(message);
        for (var i = 0; i < count; i++)
        {
            if (!TryReadOne(ref reader, expected, pool, out read[i]))
            {
                Release(read.AsSpan(0, i));
                return false;
            }

            expected = Expected.After(read[i]);
        }

        entries = read;
        return true;
    }

    internal static void Release(ReadOnlySpan<LogEntry> entries)
    {
        foreach (ref readonly var entry in entries)
            entry.Payload?.Release();
    }

    private static bool TryReadOne(ref BodyReader reader, in Expected expected, PayloadPool pool, out LogEntry entry)
    {
        entry = default;
        if (!reader.TryByte(out var kind) || !reader.TrySigned(out var index) || !reader.TryLength(out var span))
            return false;
        if (!reader.TrySigned(out var term) || !reader.TrySigned(out var offset) || !reader.TrySigned(out var records))
            return false;
        if (!reader.TrySigned(out var time) || !reader.TryLength(out var length))
            return false;
        term = unchecked(term + expected.Term);
        if (term != (int)term || !reader.TryPayload(pool, length, out var payload))
            return false;
        entry = new LogEntry
        {
            Kind = (EntryKind)kind,
            Index = new LogIndex(unchecked(expected.Index + index)),
            Term = new Term((int)term),
            BaseOffset = new Offset(unchecked(expected.Offset + offset)),
            IndexSpan = span,
            RecordSpan = records,
            AppendTimeMs = unchecked(expected.TimeMs + time),
            Payload = payload,
        };
        return true;
    }

    /// <summary>
    /// The base values for an entry's deltas. The arithmetic wraps around; the Raft core validates the decoded values.
    /// </summary>
    private readonly record struct Expected(long Index, int Term, long Offset, long TimeMs)
    {
        internal static Expected After(in RaftMessage message) =>
            new(unchecked(message.PrevIndex.Value + 1), message.Term.Value, 0, 0);

        internal static Expected After(in LogEntry entry) =>
            new(
                unchecked(entry.Index.Value + entry.IndexSpan),
                entry.Term.Value,
                unchecked(entry.BaseOffset.Value + entry.RecordSpan),
                entry.AppendTimeMs
            );
    }
}
