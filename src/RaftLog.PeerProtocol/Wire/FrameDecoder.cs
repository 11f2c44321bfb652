using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Decodes checksum-verified frames into calls to a sink. Does no I/O and keeps only scratch state. Not thread-safe.
/// </summary>
/// <param name="from">The other end of the connection.</param>
/// <param name="to">This node.</param>
/// <param name="pool">The buffer pool for entries and chunks.</param>
internal sealed class FrameDecoder(NodeId from, NodeId to, PayloadPool pool)
{
    private readonly BeatCodec _beats = new();

    /// <summary>Decodes a body and passes its messages to <paramref name="sink"/>.</summary>
    /// <param name="header">The frame's header.</param>
    /// <param name="body">Its body.</param>
    /// <param name="sink">Receives the decoded messages.</param>
    /// <param name="whole">
    /// The payload that holds exactly the body, if any. A large entry shares this memory instead of being copied.
    /// </param>
    /// <returns>False if the body is malformed. Messages before the error have already been delivered.</returns>
    internal bool TryDecode(
        in FrameHeader header,
        in ReadOnlySequence<byte> body,
        IFrameSink sink,
        Payload? whole = null
    )
    {
        var reader = new BodyReader(body, whole);
        if (!TryDispatch(header, ref reader, sink, out var takesRest))
            return false;
        return takesRest || reader.Remaining == 0 || (header.Flags & FrameFlags.Trailing) != 0;
    }

    private bool TryDispatch(in FrameHeader header, ref BodyReader reader, IFrameSink sink, out bool takesRest)
    {
        takesRest = false;
        switch (header.Type)
        {
            case FrameType.Messages:
                return TryMessages(ref reader, sink);
            case FrameType.Appends:
                return TryAppends(ref reader, sink);
            case FrameType.Beats:
                return TryBeats(ref reader, sink);
            case FrameType.NodeHeartbeat:
                return TryNodeHeartbeat(ref reader, sink);
            case FrameType.Quiesce:
                return TryQuiesce(ref reader, sink);
            case FrameType.Ping:
                if (!reader.TryUInt64(out var ping))
                    return false;
                sink.OnPing(ping);
                return true;
            case FrameType.Pong:
                if (!reader.TryUInt64(out var pong))
                    return false;
                sink.OnPong(pong);
                return true;
            case FrameType.CallRequest:
                return TryCallRequest(ref reader, sink);
            case FrameType.CallResponse:
                return TryCallResponse(ref reader, sink);
            case FrameType.GoAway:
                sink.OnGoAway();
                return true;
            default:
                // A frame type from a newer version. The sender flags whether it may be skipped.
                takesRest = true;
                return (header.Flags & FrameFlags.Optional) != 0;
        }
    }

    private bool TryMessages(ref BodyReader reader, IFrameSink sink)
    {
        if (!reader.TryCount(out var count))
            return false;
        for (; count > 0; count--)
        {
            if (!RaftMessageCodec.TryRead(ref reader, from, to, pool, out var group, out var message))
                return false;
            sink.OnMessage(group, message, []);
        }

        return true;
    }

    private bool TryAppends(ref BodyReader reader, IFrameSink sink)
    {
        if (!reader.TryCount(out var count))
            return false;
        for (; count > 0; count--)
        {
            if (!RaftMessageCodec.TryRead(ref reader, from, to, pool, out var group, out var message))
                return false;
            if (
                message.Kind != RaftMessageKind.AppendEntries
                || !EntryCodec.TryRead(ref reader, message, pool, out var entries)
            )
            {
                message.Chunk?.Release();
                return false;
            }

            sink.OnMessage(group, message, entries);
        }

        return true;
    }

    private bool TryBeats(ref BodyReader reader, IFrameSink sink)
    {
        if (!_beats.TryRead(ref reader, out var rows))
            return false;
        foreach (ref readonly var row in rows)
            sink.OnMessage(row.Group, row.ToMessage(from, to), []);
        return true;
    }

    private static bool TryNodeHeartbeat(ref BodyReader reader, IFrameSink sink)
    {
        if (!reader.TryInt32(out var count) || !reader.TryUInt64(out var sum))
            return false;
        if (!reader.TryByte(out var state) || !reader.TryInt32(out var latencyMs))
            return false;
        if (!reader.TryByte(out var level) || !reader.TryUInt64(out var inFlight))
            return false;
        var disk = new DiskReport((DiskState)state, TimeSpan.FromMilliseconds(latencyMs));
        var space = new SpaceReport((SpaceLevel)level, long.CreateSaturating(inFlight));
        sink.OnNodeHeartbeat(new NodeHeartbeat(new QuiesceDigest(count, sum), disk, space));
        return true;
    }

    private static bool TryQuiesce(ref BodyReader reader, IFrameSink sink)
    {
        if (!reader.TryByte(out var step) || !reader.TryGuid(out var topic) || !reader.TryInt32(out var partition))
            return false;
        if (!reader.TryInt32(out var term) || !reader.TryUInt64(out var lastIndex))
            return false;
        sink.OnQuiesce(
            (QuiesceStep)step,
            new QuiescePoint(new RaftGroupId(topic, partition), new Term(term), new LogIndex((long)lastIndex))
        );
        return true;
    }

    private static bool TryCallRequest(ref BodyReader reader, IFrameSink sink)
    {
        if (!reader.TryUInt64(out var id) || !reader.TryByte(out var kind) || !reader.TryInt32(out var length))
            return false;
        if (!reader.TrySlice(length, out var request))
            return false;
        sink.OnCallRequest(id, kind, request);
        return true;
    }

    private static bool TryCallResponse(ref BodyReader reader, IFrameSink sink)
    {
        if (
            !reader.TryUInt64(out var id)
            || !reader.TryByte(out var failed)
            || failed > 1
            || !reader.TryInt32(out var length)
        )
            return false;
        if (!reader.TrySlice(length, out var response))
            return false;
        sink.OnCallResponse(id, failed == 1, response);
        return true;
    }
}
