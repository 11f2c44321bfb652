using RaftLog.Admin;
using RaftLog.Admin.Status;

namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary>The result of a broker's restart check, which is the check behind its <c>/restartz</c>.</summary>
/// <param name="Broker">The broker id.</param>
/// <param name="Blockers">The reasons against stopping the broker now.</param>
/// <param name="Unprotected">
/// The partitions that go offline without the broker, however long the operator waits.
/// </param>
/// <param name="UnderMinInSync">
/// The other partitions that then reject acks=all, because <c>min.insync.replicas</c> needs all their replicas.
/// </param>
internal sealed record RestartSafety(
    int Broker,
    IReadOnlyList<string> Blockers,
    IReadOnlyList<TopicPartition> Unprotected,
    IReadOnlyList<TopicPartition> UnderMinInSync
)
{
    internal static readonly StatusQuery Query = new(Brokers: true, RestartCheck: true);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    internal bool IsSafe => Blockers.Count == 0;

    internal IEnumerable<string> Warnings =>
        [
            .. Warning("takes partitions with too few replicas offline", Unprotected),
            .. Warning("stops acks=all produces where min.insync.replicas needs every replica", UnderMinInSync),
        ];

    /// <exception cref="CliException">The broker does not exist, or the cluster has no restart check.</exception>
    internal static RestartSafety Of(ClusterStateSnapshot snapshot, int broker)
    {
        var status = snapshot.RequireStatus();
        var blockers = status.RestartBlockers?.GetValueOrDefault(broker);
        var hosted = snapshot
            .ReplicasOfAllPartitions()
            .Where(replicas => replicas.Contains(broker))
            .Select(static replicas => (Name: replicas.Key, Replicas: replicas.Count()))
            .UserTopicsFirst(static p => p.Name)
            .ToList();

        // Two replicas survive the loss of one only with a witness, which needs a third broker. A partition that is
        // being reassigned to one replica gets none.
        var unprotected = hosted.FindAll(p =>
            p.Replicas == 1
            || status.Brokers.Count == 2
            || snapshot.Reassignments?.GetValueOrDefault(p.Name) is { Replicas.Count: 2, Removing.Count: 1 }
        );
        var underMinInSync = hosted
            .Except(unprotected)
            .Where(p => status.InSyncMins?.GetValueOrDefault(p.Name.Topic) >= p.Replicas);
        return new(
            broker,
            snapshot.IsDown(snapshot.BrokerOf(broker))
                ? ["the broker is down"]
                : blockers ?? ["the broker did not respond; query its /restartz"],
            [.. unprotected.Select(static p => p.Name)],
            [.. underMinInSync.Select(static p => p.Name)]
        );
    }

    /// <summary>Takes snapshots with restart checks until <paramref name="obstacleOf"/> returns null for one.</summary>
    internal static async Task<ClusterStateSnapshot> WaitAsync(
        Invocation run,
        AdminClient admin,
        Func<ClusterStateSnapshot, string?> obstacleOf,
        int? leaseFor = null
    )
    {
        string? obstacle = null;
        try
        {
            while (true)
            {
                var snapshot = await ClusterStateSnapshot.TakeAsync(
                    admin,
                    Query with
                    {
                        RestartLeaseFor = leaseFor,
                    },
                    run.Token
                );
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
            { "underMinIsrPartitions", UnderMinInSync.Count, ColumnVisibility.Wide },
        };

    private IEnumerable<string> Warning(string effect, IReadOnlyList<TopicPartition> partitions) =>
        partitions.Count == 0
            ? []
            : [$"warning: Stopping broker {Broker} {effect}: {Phrases.List(partitions.Select(static p => $"{p}"))}."];
}
