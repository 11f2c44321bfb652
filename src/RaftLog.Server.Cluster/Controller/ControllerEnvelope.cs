using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// The envelope of every controller response. Big-endian: error int16 · controller id int32, as known to the responder
/// · index int64, which the caller's metadata must reach · response body.
/// </summary>
/// <param name="Error">NONE, or the reason the call failed.</param>
/// <param name="Controller">The leader of the metadata group; none when unknown.</param>
/// <param name="Index">The metadata commit index (inclusive) at the time of the response.</param>
/// <param name="Response">The response body; empty on error.</param>
internal readonly record struct ControllerEnvelope(
    ErrorCode Error,
    NodeId Controller,
    LogIndex Index,
    ReadOnlyMemory<byte> Response
)
{
    private const int HeaderBytes = 2 + 4 + 8;

    /// <summary>Set by the caller and not serialized; see <see cref="Cluster.ControllerResponse"/>.</summary>
    internal bool IsRetried { get; init; }

    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(HeaderBytes + Response.Length);
        var writer = new KafkaWriter(output);
        writer.WriteInt16((short)Error);
        writer.WriteInt32(Controller.Value);
        writer.WriteInt64(Index.Value);
        writer.WriteRaw(Response.Span);
        writer.Complete();
        return output.WrittenMemory;
    }

    /// <exception cref="MalformedMessageException">The bytes are too short.</exception>
    internal static ControllerEnvelope Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var error = (ErrorCode)reader.ReadInt16();
        var controller = new NodeId(reader.ReadInt32());
        var index = new LogIndex(reader.ReadInt64());
        return new ControllerEnvelope(error, controller, index, bytes[HeaderBytes..]);
    }
}
