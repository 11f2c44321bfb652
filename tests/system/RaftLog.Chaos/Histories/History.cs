using System.Buffers.Binary;

namespace RaftLog.Chaos.Histories;

/// <summary>
/// Client operations and results in recording order. Record an operation before it starts, and a response after it
/// arrives. Each event takes 32 bytes; a history can be saved and checked again later. Thread-safe.
/// </summary>
internal sealed class History
{
    private const int ChunkEvents = 1 << 14;
    private const int EventBytes = 32;

    private static readonly byte[] Magic = "RLHIST01"u8.ToArray();

    private readonly Lock _gate = new();
    private readonly List<HistoryEvent[]> _chunks = [];
    private int _inLast = ChunkEvents;

    /// <summary>Events recorded so far.</summary>
    public long Count
    {
        get
        {
            lock (_gate)
                return _chunks.Count == 0 ? 0 : ((long)(_chunks.Count - 1) * ChunkEvents) + _inLast;
        }
    }

    public void Record(in HistoryEvent occurrence)
    {
        lock (_gate)
        {
            if (_inLast == ChunkEvents)
            {
                _chunks.Add(new HistoryEvent[ChunkEvents]);
                _inLast = 0;
            }

            _chunks[^1][_inLast++] = occurrence;
        }
    }

    /// <summary>Returns the events recorded so far, in order.</summary>
    public IEnumerable<HistoryEvent> Events()
    {
        HistoryEvent[][] chunks;
        int inLast;
        lock (_gate)
            (chunks, inLast) = ([.. _chunks], _inLast);
        for (var i = 0; i < chunks.Length; i++)
        {
            var count = i == chunks.Length - 1 ? inLast : ChunkEvents;
            for (var j = 0; j < count; j++)
                yield return chunks[i][j];
        }
    }

    /// <summary>Writes a header of 8 bytes and then 32 little-endian bytes for each event.</summary>
    public void Save(Stream to)
    {
        to.Write(Magic);
        Span<byte> bytes = stackalloc byte[EventBytes];
        foreach (var e in Events())
        {
            bytes.Clear();
            bytes[0] = (byte)e.Kind;
            BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], e.Actor);
            BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], e.Partition);
            BinaryPrimitives.WriteInt32LittleEndian(bytes[12..], e.Epoch);
            BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], e.Offset);
            BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], e.Value);
            to.Write(bytes);
        }
    }

    /// <exception cref="InvalidDataException">The stream is not a history, or is truncated.</exception>
    public static History Load(Stream from)
    {
        Span<byte> bytes = stackalloc byte[EventBytes];
        var magic = bytes[..Magic.Length];
        if (
            from.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false) != magic.Length
            || !magic.SequenceEqual(Magic)
        )
        {
            throw new InvalidDataException("This is not a history.");
        }

        var history = new History();
        while (true)
        {
            var read = from.ReadAtLeast(bytes, EventBytes, throwOnEndOfStream: false);
            if (read == 0)
                return history;
            if (read < EventBytes || !Enum.IsDefined((HistoryEventKind)bytes[0]))
                throw new InvalidDataException("The history is damaged.");
            history.Record(
                new HistoryEvent(
                    (HistoryEventKind)bytes[0],
                    BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]),
                    BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
                    BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
                    BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
                    BinaryPrimitives.ReadInt64LittleEndian(bytes[24..])
                )
            );
        }
    }
}
