using System.Buffers;
using BenchmarkDotNet.Attributes;
using RaftLog.Net;
using RaftLog.PeerProtocol;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Benchmarks;

/// <summary>
/// What replication costs between the log and the socket: an AppendEntries of 64 entries of 1 KiB, written and read,
/// and the acknowledgements of 1,000 groups gathered into one frame.
/// </summary>
[MemoryDiagnoser]
public class PeerFrameBenchmarks : IFrameSink
{
    private const int Entries = 64;
    private const int Groups = 1000;

    private readonly PayloadPool _pool = new();
    private readonly RaftGroupId _group = new(new Guid(7, 0, 0, new byte[8]), 3);
    private readonly List<LogEntry> _entries = [];
    private readonly BeatTable _table = new();
    private readonly BeatCodec _codec = new();
    private FrameBuffer? _buffer;
    private FrameDecoder? _decoder;
    private byte[] _appendFrame = [];
    private byte[] _beatFrame = [];
    private RaftMessage _append;
    private RaftMessage _acknowledgement;
    private long _delivered;

    [GlobalSetup]
    public void Build()
    {
        _buffer = new FrameBuffer(new SocketBlockPool());
        _decoder = new FrameDecoder(new NodeId(1), new NodeId(2), _pool);
        _append = new RaftMessage
        {
            Kind = RaftMessageKind.AppendEntries,
            From = new NodeId(1),
            To = new NodeId(2),
            FromReplica = new Guid(1, 0, 0, new byte[8]),
            ToReplica = new Guid(2, 0, 0, new byte[8]),
            Term = new Term(4),
            PrevIndex = new LogIndex(1_000_000),
            PrevTerm = new Term(4),
            LastIndex = new LogIndex(1_000_000 + Entries),
            CommitIndex = new LogIndex(1_000_000),
            Sequence = 12_345,
        };
        _acknowledgement = _append with
        {
            Kind = RaftMessageKind.AppendEntriesResponse,
            PrevIndex = default,
            PrevTerm = default,
            CommitIndex = default,
            MatchIndex = _append.LastIndex,
            AckableIndex = _append.LastIndex,
        };
        for (var i = 0; i < Entries; i++)
        {
            _entries.Add(
                new LogEntry
                {
                    Kind = EntryKind.Data,
                    Index = _append.PrevIndex + i + 1,
                    Term = _append.Term,
                    BaseOffset = new Offset(5_000_000 + (10 * i)),
                    RecordSpan = 10,
                    AppendTimeMs = 1_700_000_000_000 + i,
                    Payload = _pool.Rent(1024),
                }
            );
        }

        EncodeAppend();
        WriteAppend();
        _appendFrame = Take();
        WriteBeats();
        _beatFrame = Take();
    }

    [Benchmark]
    public int EncodeAppend()
    {
        WriteAppend();
        var segments = _buffer!.Segments.Count;
        _buffer.Reset();
        return segments;
    }

    [Benchmark]
    public long DecodeAppend() => Decode(_appendFrame);

    [Benchmark]
    public int CoalesceAcknowledgements()
    {
        WriteBeats();
        var length = _buffer!.Length;
        _buffer.Reset();
        return length;
    }

    [Benchmark]
    public long DecodeAcknowledgements() => Decode(_beatFrame);

    void IFrameSink.OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        _delivered++;
        EntryCodec.Release(entries);
    }

    void IFrameSink.OnNodeHeartbeat(NodeHeartbeat heartbeat) => throw new NotSupportedException();

    void IFrameSink.OnQuiesce(QuiesceStep step, in QuiescePoint point) => throw new NotSupportedException();

    void IFrameSink.OnPing(ulong number) => throw new NotSupportedException();

    void IFrameSink.OnPong(ulong number) => throw new NotSupportedException();

    void IFrameSink.OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request) =>
        throw new NotSupportedException();

    void IFrameSink.OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response) =>
        throw new NotSupportedException();

    void IFrameSink.OnGoAway() => throw new NotSupportedException();

    private void WriteAppend()
    {
        // The buffer takes ownership of one reference per payload, as it does for entries from a log.
        foreach (var entry in _entries)
            entry.Payload!.AddReference();
        PeerFrameEncoder.OpenMessages(_buffer!, FrameType.Appends);
        RaftMessageCodec.Write(_buffer!, _group, _append);
        EntryCodec.Write(_buffer!, _append, _entries);
        _buffer!.Count++;
        _buffer.Close();
    }

    private void WriteBeats()
    {
        for (var i = 0; i < Groups; i++)
        {
            Beat.TryFrom(_group with { Partition = i }, _acknowledgement, out var beat);
            _table.Add(beat);
        }

        _codec.Write(_buffer!, _table.Rows);
        _table.Clear();
    }

    private byte[] Take()
    {
        byte[] bytes = [.. _buffer!.Segments.SelectMany(static segment => segment)];
        _buffer.Reset();
        return bytes;
    }

    private long Decode(byte[] frame)
    {
        var bytes = new ReadOnlySequence<byte>(frame);
        if (FrameHeader.TryReadFrame(ref bytes, int.MaxValue, out var header, out var body) == FrameReadStatus.Done)
            _decoder!.TryDecode(header, body, this);
        return _delivered;
    }
}
