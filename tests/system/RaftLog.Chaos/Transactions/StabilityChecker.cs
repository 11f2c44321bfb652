namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Checks how long offsets stay unstable. An offset seen in a sample belongs to a transaction that had already begun,
/// so it must be stable one transaction timeout later. A deadline that falls in a broker outage moves to the end of the
/// outage.
/// </summary>
/// <param name="timeout">The transaction timeout.</param>
/// <param name="grace">The time allowed for a coordinator to detect a timeout and write the markers.</param>
/// <param name="outages">The intervals from each broker fault to full recovery, in chronological order.</param>
internal sealed class StabilityChecker(
    TimeSpan timeout,
    TimeSpan grace,
    IReadOnlyList<(TimeSpan From, TimeSpan To)> outages
)
{
    internal List<TransactionFinding> Check(IReadOnlyCollection<StableSample> samples) =>
        [
            .. Waits(samples)
                .Where(wait => wait.Still.AskedAt > Due(wait.Since))
                .DistinctBy(static wait => (wait.Still.Subject, wait.Still.Stable))
                .Select(static wait => new TransactionFinding(
                    TransactionAnomaly.UnstableTooLong,
                    $"{wait.Still}, since {wait.Since}"
                )),
            .. samples
                .GroupBy(static s => s.Subject)
                .Select(static subject => subject.MaxBy(static s => s.AskedAt))
                .Where(static last => last.IsHeld)
                .Select(static last => new TransactionFinding(TransactionAnomaly.StandsStill, $"{last}")),
        ];

    /// <summary>Returns the longest time that an offset was seen unstable outside broker outages.</summary>
    internal TimeSpan Longest(IReadOnlyCollection<StableSample> samples) =>
        Waits(samples)
            .Where(wait => !outages.Any(outage => outage.From < wait.Still.AskedAt && outage.To > wait.Since))
            .Select(static wait => wait.Still.AskedAt - wait.Since)
            .DefaultIfEmpty()
            .Max();

    /// <summary>Each sample that has unstable offsets, and when the oldest of them was first seen.</summary>
    private static IEnumerable<(TimeSpan Since, StableSample Still)> Waits(IEnumerable<StableSample> samples)
    {
        foreach (var subject in samples.OrderBy(static s => s.AskedAt).GroupBy(static s => s.Subject))
        {
            var waiting = new Queue<StableSample>();
            foreach (var sample in subject)
            {
                while (waiting.TryPeek(out var oldest) && (!sample.IsHeld || oldest.End <= sample.Stable))
                    waiting.Dequeue();
                if (!sample.IsHeld)
                    continue;
                waiting.Enqueue(sample);
                yield return (waiting.Peek().ToldAt, sample);
            }
        }
    }

    private TimeSpan Due(TimeSpan since) =>
        outages.Aggregate(since + timeout + grace, (due, outage) =>
            outage.From < due && outage.To + grace > due ? outage.To + grace : due
        );
}
