using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Encodes the body of a <see cref="FrameType.Beats"/> frame in columns, so that a value shared by adjacent rows costs
/// one byte:
/// <code>
/// rows u32 · uuids u32 · uuid[uuids] 16 B each
/// head[rows] u8          bits 0-1 kind, bit 2 suspect, bit 3 has a nonce
/// topic[rows]            index into the uuid table
/// partition[rows]        delta from the previous row
/// from replica[rows]     index into the uuid table
/// to replica[rows]       index into the uuid table
/// term[rows]             delta from the previous row
/// last index[rows]       delta from the previous row
/// match index[rows]      last index − match index
/// ackable index[rows]    match index − ackable index
/// commit index[rows]     last index − commit index
/// sequence[rows]         delta from the previous row
/// nonce                  only for rows that have one
/// </code>
/// Table indexes are varints. All other columns after the head are zig-zag varints. A row of a busy group takes 13 to
/// 20 bytes.
/// </summary>
internal sealed class BeatCodec
{
    /// <summary>The minimum size of a row: one byte per column.</summary>
    internal const int RowBytesMin = 11;

    /// <summary>The maximum number of rows per frame.</summary>
    internal const int RowsMax = 4096;

    private const int UuidBytes = 16;
    private const int ScannedUuidsMax = 8;
    private const byte KindMask = 3;
    private const byte SuspectBit = 4;
    private const byte NonceBit = 8;

    private readonly List<Guid> _uuids = [];
    private readonly Dictionary<Guid, int> _uuidIndexes = [];
    private readonly List<int> _columns = [];
    private Beat[] _rows = [];
    private Guid[] _table = [];

    /// <summary>Writes rows as frames of at most <see cref="RowsMax"/>.</summary>
    internal void Write(FrameBuffer buffer, ReadOnlySpan<Beat> rows)
    {
        while (!rows.IsEmpty)
        {
            var count = Math.Min(rows.Length, RowsMax);
            buffer.Open(FrameType.Beats, counted: true);
            buffer.Count = count;
            WriteRows(buffer, rows[..count]);
            buffer.Close();
            rows = rows[count..];
        }
    }

    /// <summary>Reads a body. The rows are valid until the next call.</summary>
    internal bool TryRead(ref BodyReader reader, out ReadOnlySpan<Beat> rows)
    {
        rows = default;
        if (!reader.TryCount(out var count) || !reader.TryCount(out var uuids))
            return false;
        if (count > RowsMax || uuids > reader.Remaining / UuidBytes)
            return false;
        if (_table.Length < uuids)
            _table = new Guid[uuids];
        for (var i = 0; i < uuids; i++)
        {
            if (!reader.TryGuid(out _table[i]))
                return false;
        }

        if (count > reader.Remaining / RowBytesMin)
            return false;
        if (_rows.Length < count)
            _rows = new Beat[count];
        var read = _rows.AsSpan(0, count);
        if (!TryReadIdentity(ref reader, read, _table.AsSpan(0, uuids)) || !TryReadNumbers(ref reader, read))
            return false;
        rows = read;
        return true;
    }

    private void WriteRows(FrameBuffer buffer, ReadOnlySpan<Beat> rows)
    {
        Tabulate(rows);
        buffer.WriteInt32(_uuids.Count);
        foreach (var uuid in _uuids)
            buffer.WriteGuid(uuid);
        foreach (ref readonly var row in rows)
        {
            var head = (byte)row.Kind;
            if (row.IsSuspect)
                head |= SuspectBit;
            if (row.SuspectNonce != 0)
                head |= NonceBit;
            buffer.WriteByte(head);
        }

        var columns = CollectionsMarshal.AsSpan(_columns);
        for (var i = 0; i < rows.Length; i++)
            buffer.WriteUnsigned((uint)columns[3 * i]);
        var before = 0L;
        foreach (ref readonly var row in rows)
            WriteDelta(buffer, row.Group.Partition, ref before);
        for (var i = 0; i < rows.Length; i++)
            buffer.WriteUnsigned((uint)columns[(3 * i) + 1]);
        for (var i = 0; i < rows.Length; i++)
            buffer.WriteUnsigned((uint)columns[(3 * i) + 2]);
        before = 0;
        foreach (ref readonly var row in rows)
            WriteDelta(buffer, row.Term, ref before);
        before = 0;
        foreach (ref readonly var row in rows)
            WriteDelta(buffer, row.LastIndex, ref before);
        foreach (ref readonly var row in rows)
            buffer.WriteSigned(unchecked(row.LastIndex - row.MatchIndex));
        foreach (ref readonly var row in rows)
            buffer.WriteSigned(unchecked(row.MatchIndex - row.AckableIndex));
        foreach (ref readonly var row in rows)
            buffer.WriteSigned(unchecked(row.LastIndex - row.CommitIndex));
        before = 0;
        foreach (ref readonly var row in rows)
            WriteDelta(buffer, row.Sequence, ref before);
        foreach (ref readonly var row in rows)
        {
            if (row.SuspectNonce != 0)
                buffer.WriteSigned(row.SuspectNonce);
        }
    }

    private static void WriteDelta(FrameBuffer buffer, long value, ref long before)
    {
        buffer.WriteSigned(unchecked(value - before));
        before = value;
    }

    /// <summary>Builds the uuid table, and records the table indexes of each row's three uuids.</summary>
    private void Tabulate(ReadOnlySpan<Beat> rows)
    {
        _uuids.Clear();
        _uuidIndexes.Clear();
        _columns.Clear();
        Guid topic = default,
            from = default,
            to = default;
        int topicIndex = -1,
            fromIndex = -1,
            toIndex = -1;
        foreach (ref readonly var row in rows)
        {
            if (topicIndex < 0 || row.Group.TopicId != topic)
                topicIndex = UuidIndexOf(topic = row.Group.TopicId);
            if (fromIndex < 0 || row.FromReplica != from)
                fromIndex = UuidIndexOf(from = row.FromReplica);
            if (toIndex < 0 || row.ToReplica != to)
                toIndex = UuidIndexOf(to = row.ToReplica);
            _columns.Add(topicIndex);
            _columns.Add(fromIndex);
            _columns.Add(toIndex);
        }
    }

    private int UuidIndexOf(Guid uuid)
    {
        // Most frames have a few rows of one topic, and never need the dictionary.
        var scanned = CollectionsMarshal.AsSpan(_uuids)[..Math.Min(_uuids.Count, ScannedUuidsMax)];
        if (scanned.IndexOf(uuid) is >= 0 and var index)
            return index;
        if (_uuids.Count >= ScannedUuidsMax && !_uuidIndexes.TryAdd(uuid, _uuids.Count))
            return _uuidIndexes[uuid];
        _uuids.Add(uuid);
        return _uuids.Count - 1;
    }

    [SuppressMessage("Maintainability", "CA1517", Justification = "The loop writes to the rows by reference.")]
    private static bool TryReadIdentity(ref BodyReader reader, Span<Beat> rows, ReadOnlySpan<Guid> uuids)
    {
        foreach (ref var row in rows)
        {
            if (!reader.TryByte(out var head) || head > (KindMask | SuspectBit | NonceBit))
                return false;
            row.Kind = (BeatKind)(head & KindMask);
            row.IsSuspect = (head & SuspectBit) != 0;
            row.SuspectNonce = head & NonceBit;
            if (row.Kind == BeatKind.None)
                return false;
        }

        foreach (ref var row in rows)
        {
            if (!TryReadUuidIndex(ref reader, uuids, out var topic))
                return false;
            row.Group = new RaftGroupId(topic, 0);
        }

        var before = 0L;
        foreach (ref var row in rows)
        {
            if (!TryReadDelta(ref reader, ref before) || before != (int)before)
                return false;
            row.Group = new RaftGroupId(row.Group.TopicId, (int)before);
        }

        foreach (ref var row in rows)
        {
            if (!TryReadUuidIndex(ref reader, uuids, out row.FromReplica))
                return false;
        }

        foreach (ref var row in rows)
        {
            if (!TryReadUuidIndex(ref reader, uuids, out row.ToReplica))
                return false;
        }

        return true;
    }

    [SuppressMessage("Maintainability", "CA1517", Justification = "The loop writes to the rows by reference.")]
    private static bool TryReadNumbers(ref BodyReader reader, Span<Beat> rows)
    {
        var before = 0L;
        foreach (ref var row in rows)
        {
            if (!TryReadDelta(ref reader, ref before) || before != (int)before)
                return false;
            row.Term = (int)before;
        }

        before = 0;
        foreach (ref var row in rows)
        {
            if (!TryReadDelta(ref reader, ref before))
                return false;
            row.LastIndex = before;
        }

        foreach (ref var row in rows)
        {
            if (!reader.TrySigned(out var behind))
                return false;
            row.MatchIndex = unchecked(row.LastIndex - behind);
        }

        foreach (ref var row in rows)
        {
            if (!reader.TrySigned(out var behind))
                return false;
            row.AckableIndex = unchecked(row.MatchIndex - behind);
        }

        foreach (ref var row in rows)
        {
            if (!reader.TrySigned(out var behind))
                return false;
            row.CommitIndex = unchecked(row.LastIndex - behind);
        }

        before = 0;
        foreach (ref var row in rows)
        {
            if (!TryReadDelta(ref reader, ref before))
                return false;
            row.Sequence = before;
        }

        foreach (ref var row in rows)
        {
            if (row.SuspectNonce == 0)
                continue;
            if (!reader.TrySigned(out row.SuspectNonce) || row.SuspectNonce == 0)
                return false;
        }

        return true;
    }

    private static bool TryReadUuidIndex(ref BodyReader reader, ReadOnlySpan<Guid> uuids, out Guid uuid)
    {
        uuid = default;
        if (!reader.TryLength(out var place) || place >= uuids.Length)
            return false;
        uuid = uuids[place];
        return true;
    }

    private static bool TryReadDelta(ref BodyReader reader, ref long value)
    {
        var isRead = reader.TrySigned(out var difference);
        value = unchecked(value + difference);
        return isRead;
    }
}
