namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Judges how long offsets stay unstable. What was there at some moment belongs to transactions that had begun by then,
/// so it has to be stable one timeout later. If brokers are out at that time, it has to be when they are back.
/// </summary>
/// <param name="timeout">Of every transaction.</param>
/// <param name="grace">What a coordinator may take to notice a timeout and to have its markers written.</param>
/// <param name="outages">From each fault of brokers until the cluster was whole again, in the order of time.</param>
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

    /// <summary>The longest that anything was seen unstable while no broker was out.</summary>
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
