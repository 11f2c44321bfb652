using RaftLog.Replication.Writing;

namespace RaftLog.Server.KafkaApi.Taps;

/// <summary>Totals and latency breakdown for accepted batches.</summary>
/// <param name="Count">The number of batches.</param>
/// <param name="Bytes">Their total size.</param>
/// <param name="Sum">The summed latencies.</param>
/// <param name="Slowest">The latencies of the slowest batch.</param>
internal readonly record struct BatchTally(long Count, long Bytes, ProduceTimes Sum, ProduceTimes Slowest)
{
    /// <summary>The mean latencies; zero if there are no batches.</summary>
    internal ProduceTimes Mean =>
        Count == 0 ? default : new(Sum.Queue / Count, Sum.Disk / Count, Sum.Followers / Count);

    public static BatchTally operator +(BatchTally a, BatchTally b) =>
        new(
            a.Count + b.Count,
            a.Bytes + b.Bytes,
            new ProduceTimes(a.Sum.Queue + b.Sum.Queue, a.Sum.Disk + b.Sum.Disk, a.Sum.Followers + b.Sum.Followers),
            a.Slowest.Total >= b.Slowest.Total ? a.Slowest : b.Slowest
        );

    internal static BatchTally Of(int bytes, in ProduceTimes times) => new(1, bytes, times, times);

    internal static BatchTally Of(IEnumerable<BatchTally> parts) =>
        parts.Aggregate(default(BatchTally), static (sum, part) => sum + part);
}
