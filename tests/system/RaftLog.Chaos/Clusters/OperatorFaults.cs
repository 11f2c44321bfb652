namespace RaftLog.Chaos.Clusters;

/// <summary>
/// An operator's procedures on a cluster of three under load: backup and restore, and reassignments while a broker is
/// down. Each procedure leaves the partitions with the replicas that they had before. A step that fails throws, because
/// the next fault would start from an unknown state.
/// </summary>
/// <param name="cluster">The brokers.</param>
/// <param name="view">An admin client.</param>
/// <param name="topic">The topic under load.</param>
/// <param name="partitions">Its partition count.</param>
/// <param name="random">Chooses the reassignments and the timing.</param>
/// <param name="acceptsWrites">
/// Waits until every partition acknowledges new records. Gets the name of the step, and returns false after a timeout.
/// </param>
internal sealed class OperatorFaults(
    ChaosCluster cluster,
    ClusterView view,
    string topic,
    int partitions,
    Random random,
    Func<string, bool> acceptsWrites
)
{
    private const string CopyNoticed = "was copied, moved or rolled back";
    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(2);

    /// <summary>Several election timeouts: every leader has noticed by then that a broker is down.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Grows, shrinks and moves partitions while a broker is down, and cancels some of the reassignments.
    /// </summary>
    /// <param name="number">
    /// Chooses the variant: after an orderly stop, after a kill, or immediately after a kill.
    /// </param>
    /// <param name="victim">The broker that goes down.</param>
    internal async Task ReassignAsync(int number, int victim)
    {
        var (isOrderly, isImmediate) = (number % 3 == 0, number % 3 == 2);
        Console.WriteLine(
            $"  reassignments {(isImmediate ? "immediately after" : "after")} {(isOrderly ? "an orderly stop" : "a kill")}"
        );
        var original = await AssignmentAsync();
        var plans = await PrepareAsync(cancels: true);
        if (isOrderly)
            await StopAsync([victim]);
        else
            cluster.Kill(victim);
        if (!isImmediate)
            Polling.Rest(DetectionTime);

        await BeginAsync(plans.Select(p => (p.Partition, (List<int>?)p.To)));
        Polling.Rest(TimeSpan.FromMilliseconds(random.Next(2000)));

        // A leader that has not yet noticed the kill may make the dead broker part of its quorum, and then has to wait
        // for it (ADR 0028).
        if (!isImmediate)
            RequireWrites($"reassignments while broker {victim + 1} is down", plans);
        await BeginAsync(plans.Where(p => p.IsCancelled).Select(p => (p.Partition, (List<int>?)null)));
        Polling.Rest(TimeSpan.FromMilliseconds(random.Next(2000)));
        if (!isImmediate)
            RequireWrites($"cancelled reassignments while broker {victim + 1} is down", plans);

        await cluster.StartAsync(victim);
        RequireWrites($"the return of broker {victim + 1} during reassignments", plans);
        await FinishAsync(plans, victim + 1, original);
    }

    /// <summary>
    /// Stops all brokers, replaces each data directory by a copy, and starts them ("Offline backup" in
    /// docs/operating/backup.md).
    /// </summary>
    /// <param name="number">
    /// Chooses the variant: after reassignments, during reassignments, or while reassignments wait for a stopped
    /// broker.
    /// </param>
    /// <param name="victim">The broker that stops first in the last variant.</param>
    internal async Task RestoreAsync(int number, int victim)
    {
        var (isComplete, isWaiting) = (number % 3 == 0, number % 3 == 2);
        Console.WriteLine(
            $"  restore of a backup taken {(isComplete ? "after" : "during")} reassignments{(isWaiting ? $", with broker {victim + 1} stopped first" : "")}"
        );
        var original = await AssignmentAsync();
        var plans = await PrepareAsync(cancels: false);
        if (isWaiting)
            await StopAsync([victim]);
        await BeginAsync(plans.Select(p => (p.Partition, (List<int>?)p.To)));
        if (isComplete)
            await AwaitReassignmentsAsync();
        else
            Polling.Rest(TimeSpan.FromMilliseconds(random.Next(isWaiting ? 3000 : 500)));

        await StopAsync(cluster.Running);
        var notices = CountCopyNotices();
        foreach (var directory in cluster.DataDirs)
        {
            FolderHashes.Copy(directory, directory + ".backup");
            Directory.Delete(directory, recursive: true);
            Directory.Move(directory + ".backup", directory);
        }

        await cluster.StartAllAsync();
        RequireWrites("the restore of all brokers", plans);
        if (notices.Zip(CountCopyNotices()).Any(count => count.Second == count.First))
            throw new InvalidOperationException(
                $"A restored broker did not log that its directory {CopyNoticed}. The file system of {cluster.Work} must record creation times."
            );
        await FinishAsync(plans, down: null, original);
    }

    private async Task<List<ReassignmentPlan>> PrepareAsync(bool cancels)
    {
        var plans = ReassignmentPlan.Draw(random, partitions, cancels);
        await BeginAsync(plans.Select(p => (p.Partition, (List<int>?)p.From)));
        await AwaitReassignmentsAsync();
        await AwaitRestartableAsync(cluster);
        return plans;
    }

    private async Task FinishAsync(List<ReassignmentPlan> plans, int? down, List<List<int>> original)
    {
        await AwaitReassignmentsAsync();
        List<ReassignmentPlan> wrong = [];
        if (
            !Polling.Until(
                () => (wrong = plans.FindAll(p => !p.Allows(view.ReplicasOf(topic, p.Partition), down))).Count == 0,
                StepMax
            )
        )
        {
            var found = wrong.Select(p => $"{p} has {string.Join(',', view.ReplicasOf(topic, p.Partition))}");
            throw new InvalidOperationException(
                $"Reassignments ended with the wrong replicas: {string.Join("; ", found)}."
            );
        }

        await BeginAsync(original.Select((replicas, partition) => (partition, (List<int>?)replicas)));
        await AwaitReassignmentsAsync();
        if (original.TrueForAll(replicas => replicas.Count > 1))
            await AwaitRestartableAsync(cluster);
    }

    private async Task<List<List<int>>> AssignmentAsync()
    {
        await AwaitReassignmentsAsync();
        List<List<int>> assignment = [];
        return Polling.Until(
            () =>
                (assignment = [.. Enumerable.Range(0, partitions).Select(p => view.ReplicasOf(topic, p))]).TrueForAll(
                    r => r.Count > 0
                ),
            StepMax
        )
            ? assignment
            : throw new TimeoutException($"No broker returned the replicas of {topic}.");
    }

    private async Task BeginAsync(IEnumerable<(int Partition, List<int>? Replicas)> targets)
    {
        var problem = await Reassignment.BeginAsync(cluster, topic, [.. targets]);
        if (problem.Length > 0)
            throw new InvalidOperationException($"A reassignment was rejected: {problem}");
    }

    /// <summary>Asks every broker, because one may not yet have applied the request.</summary>
    private async Task AwaitReassignmentsAsync()
    {
        foreach (var broker in cluster.Running)
        {
            int? left = null;
            if (
                !await Polling.UntilAsync(
                    async () => (left = await Reassignment.CountMovesAsync(cluster.BootstrapOf(broker))) == 0,
                    StepMax
                )
            )
                throw new TimeoutException(
                    $"{left} reassignments did not complete in {StepMax.TotalSeconds:F0} s ({view.Describe(topic)})."
                );
        }
    }

    /// <summary>
    /// Waits for <c>/restartz</c>, which also covers what Metadata does not show: witnesses and suspect replicas.
    /// </summary>
    internal static async Task AwaitRestartableAsync(ChaosCluster cluster)
    {
        using var http = new HttpClient();
        foreach (var broker in cluster.Running)
        {
            var reasons = "";
            var isRestartable = await Polling.UntilAsync(
                async () =>
                {
                    using var response = await http.GetAsync(new Uri(cluster.AdminOf(broker), "restartz"));
                    reasons = await response.Content.ReadAsStringAsync();
                    return response.IsSuccessStatusCode;
                },
                StepMax
            );
            if (!isRestartable)
                throw new TimeoutException(
                    $"/restartz of broker {broker + 1} still fails after {StepMax.TotalSeconds:F0} s: {reasons}"
                );
        }
    }

    private async Task StopAsync(IEnumerable<int> brokers)
    {
        var codes = await Task.WhenAll(brokers.Select(cluster.StopAsync));
        if (codes.Any(code => code != 0))
            throw new InvalidOperationException($"An orderly stop failed: exit codes {string.Join(',', codes)}.");
    }

    private void RequireWrites(string step, List<ReassignmentPlan> plans)
    {
        if (!acceptsWrites(step))
            throw new TimeoutException(
                $"Partitions are offline after {step}. The reassignments: {string.Join("; ", plans)}."
            );
    }

    private List<int> CountCopyNotices() =>
        [
            .. Enumerable
                .Range(0, cluster.Count)
                .Select(i =>
                    File.ReadLines(cluster.LogOf(i)).Count(line => line.Contains(CopyNoticed, StringComparison.Ordinal))
                ),
        ];
}
