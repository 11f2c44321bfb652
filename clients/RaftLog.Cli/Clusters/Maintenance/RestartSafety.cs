using RaftLog.Admin;

namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary>The result of a broker's restart check, which is the check behind its <c>/restartz</c>.</summary>
/// <param name="Broker">The broker id.</param>
/// <param name="Blockers">The reasons against stopping the broker now.</param>
/// <param name="Unprotected">
/// The partitions that go offline without the broker, however long the operator waits.
/// </param>
internal sealed record RestartSafety(
    int Broker,
    IReadOnlyList<string> Blockers,
    IReadOnlyList<TopicPartition> Unprotected
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    internal bool IsSafe => Blockers.Count == 0;

    internal IEnumerable<string> Warnings =>
        Unprotected.Count == 0
            ? []
            :
            [
                $"warning: Stopping broker {Broker} takes partitions with too few replicas offline: {Phrases.List(Unprotected.Select(static name => $"{name}"))}.",
            ];

    /// <exception cref="CliException">The broker does not exist, or the cluster has no restart check.</exception>
    internal static RestartSafety Of(ClusterStateSnapshot snapshot, int broker)
    {
        var blockers = snapshot.RequireStatus().RestartBlockers?.GetValueOrDefault(broker);

        // Two replicas survive the loss of one only with a witness, which needs a third broker.
        var unprotected = snapshot.Partitions.Where(p =>
            p.State.Replicas.Contains(broker) && (p.State.Replicas.Count == 1 || snapshot.Cluster.Brokers.Count == 2)
        );
        return new(
            broker,
            snapshot.IsDown(snapshot.BrokerOf(broker))
                ? ["the broker is down"]
                : blockers ?? ["the broker did not respond, or runs an earlier release; query its /restartz"],
            [.. unprotected.Select(static p => p.Name).UserTopicsFirst(static name => name)]
        );
    }

    /// <summary>Takes snapshots with restart checks until <paramref name="obstacleOf"/> returns null for one.</summary>
    internal static async Task<ClusterStateSnapshot> WaitAsync(
        Invocation run,
        AdminClient admin,
        Func<ClusterStateSnapshot, string?> obstacleOf
    )
    {
        string? obstacle = null;
        try
        {
            while (true)
            {
                var snapshot = await ClusterStateSnapshot.TakeAsync(admin, withRestartCheck: true, run.Token);
                if ((obstacle = obstacleOf(snapshot)) is null)
                    return snapshot;
                run.Terminal.Progress(() => $"Waiting: {obstacle}");
                await Task.Delay(PollInterval, run.Token);
            }
        }
        catch (OperationCanceledException) when (obstacle is not null)
        {
            run.Terminal.WriteInfo($"Stopped waiting: {obstacle}");
            throw;
        }
    }

    internal Row ToRow() =>
        new()
        {
            { "broker", Broker },
            { "safe", IsSafe },
            { "offlinePartitions", Unprotected.Count },
            { "reason", IsSafe ? null : Blockers[0] },
            { "reasons", Cell.List(Blockers), ColumnVisibility.Wide },
        };
}
