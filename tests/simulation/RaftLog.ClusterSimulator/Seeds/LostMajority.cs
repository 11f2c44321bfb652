using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Server.Cluster.Recovery;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// Loses two of a partition's three brokers, and recovers as docs/operating/lost-majority.md describes.
/// </summary>
internal sealed class LostMajority(
    AdminClient admin,
    HealthCheck health,
    Supervisor supervisor,
    UncleanElections elections
)
{
    /// <summary>
    /// Longer than the faults last, so that the operator recovers the metadata only if that is needed.
    /// </summary>
    private static readonly TimeSpan ControllerWaitMax = TimeSpan.FromSeconds(45);

    private readonly World _world = admin.Client.World;
    private readonly SimulatedCluster _cluster = admin.Client.Cluster;
    private readonly TaskCompletionSource _areReplaced = new();
    private List<Machine> _lost = [];
    private TimeSpan _recoverMetadataAt;

    private IEnumerable<Machine> Remaining => _cluster.Machines.Except(_lost);

    /// <summary>The third broker may fall behind first, so that the elections lose records.</summary>
    internal async Task RunAsync(TopicPartition partition)
    {
        var replicas = _world.Shuffled((await admin.ReplicasOfAsync(partition)).Select(id => _cluster[id]));
        var lag = _world.RandomTime(0, _world.Pick([1, 3000, 3000]));
        _world.Count(
            "procedure LostMajority",
            $"{partition} keeps broker {replicas[0].Id}, {lag.TotalSeconds:F3} s behind"
        );
        _cluster.Network.Isolate(replicas[0].Id, lag);
        await _world.DelayAsync(lag);
        _lost = replicas[1..];
        foreach (var machine in _lost)
        {
            machine.Kill();
            _world.Start(() => supervisor.HoldAsync(machine, () => _areReplaced.Task));
        }

        await _world.DelayAsync(_world.RandomTime(2000, 8000));
        _recoverMetadataAt = _world.Now + (Remaining.Count() > _lost.Count ? ControllerWaitMax : TimeSpan.Zero);
        await health.AwaitAsync(TakeNextStepAsync);
    }

    private async Task TakeNextStepAsync()
    {
        if (health.Latest is not { Controller: not null } overview)
        {
            if (_world.Now >= _recoverMetadataAt)
                await RecoverMetadataAsync();
            return;
        }

        _recoverMetadataAt = _world.Now + ControllerWaitMax;
        if (overview.Counts is { Leaderless: 0, InternalLeaderless: 0 })
            ReplaceLostBrokers(mayKeepDisks: true);
        else if (Remaining.All(static machine => machine.IsReady))
            await ElectAsync();
    }

    private async Task ElectAsync()
    {
        elections.IsRunning = true;
        foreach (var (partition, lostFrom) in await admin.TryElectUncleanlyAsync() ?? [])
            elections.Report(partition, lostFrom);
        elections.IsRunning = false;
    }

    private void ReplaceLostBrokers(bool mayKeepDisks)
    {
        if (_areReplaced.Task.IsCompleted)
            return;
        foreach (var machine in _lost.Where(_ => !mayKeepDisks || _world.Random.Chance(0.5)))
            machine.ReplaceDisk();
        _areReplaced.SetResult();
    }

    private async Task RecoverMetadataAsync()
    {
        var machines = (_areReplaced.Task.IsCompleted ? _cluster.Machines : Remaining).ToList();
        var (isRecovered, isLeading) = (new TaskCompletionSource(), new TaskCompletionSource());
        var stops = machines.ConvertAll(machine => machine.StopAsync());
        Machine? best = null;
        foreach (var machine in machines)
            _world.Start(() => supervisor.HoldAsync(machine, async () =>
                {
                    await isRecovered.Task;
                    await (machine == best ? Task.CompletedTask : isLeading.Task);
                }));
        await Task.WhenAll(stops);
        best = _cluster[
            MetadataCopy
                .BestFirst(machines.Select(static m => MetadataRecovery.Inspect(m.Disk, $"{m.Id}")))
                .First()
                .Node.Value
        ];
        _world.Count("procedure MetadataRecovery", $"from broker {best.Id}");

        // A power cut can interrupt the command, which is then run again.
        for (SimulatedDisk? disk = null; disk != best.Disk; )
            MetadataRecovery.Recover(disk = best.Disk, $"{best.Id}", World.Epoch + _world.Now);
        isRecovered.SetResult();
        await _world.UntilAsync(() => best.IsReady, HealthCheck.RecoveryTimeMax);
        isLeading.SetResult();
        ReplaceLostBrokers(mayKeepDisks: false);
        _recoverMetadataAt = _world.Now + ControllerWaitMax;
    }
}
