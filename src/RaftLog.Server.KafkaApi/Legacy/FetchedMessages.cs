using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>One partition of a legacy fetch, and its part of the response.</summary>
/// <param name="partition">The partition.</param>
/// <param name="offset">The client's fetch offset.</param>
/// <param name="bytesMax">The client's limit for this partition.</param>
internal sealed class FetchedMessages(TopicPartition partition, long offset, int bytesMax)
{
    internal TopicPartition Partition => partition;

    internal int BytesMax => bytesMax;

    /// <summary>The next offset to convert. It also passes transaction markers, which have no legacy form.</summary>
    internal long Position { get; set; } = offset;

    internal ArrayBufferWriter<byte> Messages { get; } = new();

    internal ErrorCode Error { get; set; }

    internal long HighWatermark { get; set; } = -1;

    /// <summary>True if the partition has records, and the response has no room for the first.</summary>
    internal bool IsWithheld { get; set; }

    /// <summary>True if the client has something to act on.</summary>
    internal bool HasResult => Messages.WrittenCount > 0 || Error != ErrorCode.None;
}
