using RaftLog.Replication.Time;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>
/// The dependencies of <see cref="ProduceOperation"/>. Created once, so that each request holds only one reference.
/// </summary>
/// <param name="Deadlines">Expires requests.</param>
/// <param name="Metrics">Counts the bytes and records received.</param>
/// <param name="Taps">Observers of produce traffic.</param>
/// <param name="DecompressedBytesMax">The maximum decompressed size of a batch.</param>
internal sealed record ProduceDependencies(
    DeadlineWheel Deadlines,
    IRequestMetrics Metrics,
    TrafficTaps Taps,
    int DecompressedBytesMax
)
{
    /// <summary>Checks the batches of topics that require registered schemas.</summary>
    internal SchemaIdValidation? SchemaIds { get; init; }
}
