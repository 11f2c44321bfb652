namespace RaftLog.Chaos.Transactions;

/// <summary>A stable offset, observed at some time between a request and its response.</summary>
/// <param name="Subject">A partition, or a group's committed offset for a partition.</param>
/// <param name="AskedAt">The request time, relative to the start of the run.</param>
/// <param name="ToldAt">The response time, relative to the start of the run.</param>
/// <param name="Stable">The last stable offset, or the committed offset.</param>
/// <param name="End">
/// The high watermark. For a group, the committed offset, plus 1 while a transactional offset commit is pending.
/// </param>
internal readonly record struct StableSample(string Subject, TimeSpan AskedAt, TimeSpan ToldAt, long Stable, long End)
{
    internal bool IsHeld => Stable < End;
}
