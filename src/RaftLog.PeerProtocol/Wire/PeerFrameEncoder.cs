using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>Writes single-message frames, first closing any open multi-message frame.</summary>
internal static class PeerFrameEncoder
{
    internal static void WriteNodeHeartbeat(FrameBuffer buffer, NodeHeartbeat heartbeat)
    {
        Begin(buffer, FrameType.NodeHeartbeat);
        buffer.WriteInt32(heartbeat.Digest.Count);
        buffer.WriteUInt64(heartbeat.Digest.Sum);
        buffer.WriteByte((byte)heartbeat.Disk.State);
        buffer.WriteInt32(int.CreateSaturating(heartbeat.Disk.Latency.TotalMilliseconds));
        buffer.WriteByte((byte)heartbeat.Space.Level);
        buffer.WriteUInt64((ulong)heartbeat.Space.InFlightBytesMax);
        buffer.Close(FrameFlags.Trailing);
    }

    internal static void WriteQuiesce(FrameBuffer buffer, QuiesceStep step, in QuiescePoint point)
    {
        Begin(buffer, FrameType.Quiesce);
        buffer.WriteByte((byte)step);
        buffer.WriteGuid(point.Group.TopicId);
        buffer.WriteInt32(point.Group.Partition);
        buffer.WriteInt32(point.Term.Value);
        buffer.WriteUInt64((ulong)point.LastIndex.Value);
        buffer.Close();
    }

    internal static void WritePing(FrameBuffer buffer, ulong number) => WriteNumber(buffer, FrameType.Ping, number);

    internal static void WritePong(FrameBuffer buffer, ulong number) => WriteNumber(buffer, FrameType.Pong, number);

    internal static void WriteGoAway(FrameBuffer buffer)
    {
        Begin(buffer, FrameType.GoAway);
        buffer.Close();
    }

    /// <summary>Writes a request, and takes over one reference to its bytes.</summary>
    internal static void WriteCallRequest(FrameBuffer buffer, ulong id, byte kind, Payload request) =>
        WriteCall(buffer, FrameType.CallRequest, id, kind, request);

    /// <summary>Writes a response, and takes over one reference to its bytes.</summary>
    internal static void WriteCallResponse(FrameBuffer buffer, ulong id, bool failed, Payload response) =>
        WriteCall(buffer, FrameType.CallResponse, id, failed ? (byte)1 : (byte)0, response);

    /// <summary>Opens a multi-message frame of <paramref name="type"/>, unless one is already open.</summary>
    internal static void OpenMessages(FrameBuffer buffer, FrameType type)
    {
        if (buffer.OpenType == type)
            return;
        CloseOpen(buffer);
        buffer.Open(type, counted: true);
    }

    internal static void CloseOpen(FrameBuffer buffer)
    {
        if (buffer.OpenType != FrameType.None)
            buffer.Close();
    }

    private static void Begin(FrameBuffer buffer, FrameType type)
    {
        CloseOpen(buffer);
        buffer.Open(type);
    }

    private static void WriteNumber(FrameBuffer buffer, FrameType type, ulong number)
    {
        Begin(buffer, type);
        buffer.WriteUInt64(number);
        buffer.Close();
    }

    private static void WriteCall(FrameBuffer buffer, FrameType type, ulong id, byte tag, Payload bytes)
    {
        Begin(buffer, type);
        buffer.WriteUInt64(id);
        buffer.WriteByte(tag);
        buffer.WriteInt32(bytes.Length);
        if (bytes.Length > 0)
            buffer.WritePayload(bytes);
        else
            bytes.Release();
        buffer.Close();
    }
}
