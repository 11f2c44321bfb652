using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// Loses two of a partition's three brokers, and recovers as docs/operating/lost-majority.md describes.
/// </summary>
internal sealed class LostMajority(Deployment deployment)
{
    /// <summary>
    /// Longer than the faults last, so that the operator recovers the metadata only if that is needed.
    /// </summary>
    private static readonly TimeSpan ControllerWaitMax = TimeSpan.FromSeconds(45);

    private readonly World _world = deployment.World;
    private readonly SimulatedCluster _cluster = deployment.Site.Cluster;
    private readonly Site _site = deployment.Site;
    private readonly Workload _workload = deployment.Workload;
    private readonly Ledger _ledger = deployment.Ledger;
    private readonly TaskCompletionSource _isHealthy = new();
    private readonly TaskCompletionSource _areReplaced = new();
    private List<Machine> _lost = [];
    private TimeSpan _recoverMetadataAt;
    private bool _isForced;

    private IEnumerable<Machine> Remaining => _cluster.Machines.Except(_lost);

    /// <summary>The third broker may fall behind first, so that the elections lose records.</summary>
    internal async Task RunAsync(TopicPartition partition)
    {
        var replicas = _world.Shuffled((await _site.Admin.ReplicasOfAsync(partition)).Select(id => _cluster[id]));
        var lag = _world.RandomTime(0, _world.Pick([1, 3000, 6000, 6000]));
        _world.Count(
            "procedure LostMajority",
            $"{partition} keeps broker {replicas[0].Id}, {lag.TotalSeconds:F3} s behind"
        );

        // Some applications wait for the same outage, in the middle of their transactions.
        foreach (var program in _workload.Programs.Where(_ => _world.Random.Chance(0.4)))
            _world.After(_world.RandomTime(0, lag.TotalMilliseconds), () => program.Client.Unblocked = _isHealthy.Task);

        // Clients still reach that broker, so they learn of its successors and keep writing.
        foreach (var other in _cluster.Machines)
        {
            _cluster.Network.Stall(other.Id, replicas[0].Id, lag);
            _cluster.Network.Stall(replicas[0].Id, other.Id, lag);
        }

        await _world.DelayAsync(lag);
        _lost = replicas[1..];
        foreach (var machine in _lost)
        {
            machine.Kill();
            _world.Start(() => _site.Supervisor.HoldAsync(machine, () => _areReplaced.Task));
        }

        await RecoverAsync();
    }

    /// <summary>Brings back every Raft group that cannot elect a leader.</summary>
    internal async Task RecoverAsync()
    {
        // The manual requires stopping the consumers that are not group members.
        _workload.Stop(static application => application == Application.Redrive);
        await _world.DelayAsync(_world.RandomTime(2000, 8000));
        _recoverMetadataAt = _world.Now + (Remaining.Count() > _lost.Count ? ControllerWaitMax : TimeSpan.Zero);
        await _site.Health.AwaitAsync(TakeNextStepAsync);
        ReadLogs();
        var elected = _ledger.Losses.EndRecovery().ConvertAll(static loss => loss.Partition.Topic);
        _isHealthy.SetResult();
        deployment.IsInputRecovered = elected.Intersect([Topics.Events, TopicNames.ConsumerOffsets]).Any();
        if (elected.Intersect([Topics.Results, Topics.DeadLetters, TopicNames.TransactionState]).Any())
            LoseOutputs();
        await _workload.ResumeAsync();
        if (elected.Contains(TopicNames.TransactionState))
            RestartTransactionalProducers();
    }

    private async Task TakeNextStepAsync()
    {
        if (_site.Health.Latest is not { Controller: not null } overview)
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
        _ledger.Losses.BeginRecovery();
        var results = await _site.Admin.TryElectUncleanlyAsync(_isForced);
        foreach (var (partition, lostFrom, _) in results)
        {
            if (lostFrom is { } offset)
                _ledger.Losses.Report(partition, offset);
        }

        // The operator gives up the backup's records, once nothing else stops the elections.
        _isForced = results.Count > 0 && results.TrueForAll(static each => each.NeedsRestore);
        if (_isForced)
            _world.Count("election stopped by the backup");
        ReadLogs();
    }

    /// <summary>Adds the elections that no response has reported.</summary>
    private void ReadLogs()
    {
        while (_site.Elections.Unread.TryDequeue(out var logged))
        {
            _ledger.Losses.Messages.Add((logged.Partition, logged.Text));
            if (
                !_ledger
                    .Losses.Of(logged.Partition)
                    .Any(loss => loss.SettledAt > _world.Now && loss.From <= logged.LostFrom)
            )
                _ledger.Losses.Report(logged.Partition, logged.LostFrom);
        }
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
            _world.Start(() => _site.Supervisor.HoldAsync(machine, async () =>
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
        _site.Seeds.Add(best.Id);
        _world.Count("procedure MetadataRecovery", $"from broker {best.Id}");

        await _site.RepeatAsync("the metadata recovery", () => Task.FromResult(TryRecover(best)));
        isRecovered.SetResult();
        await _world.UntilAsync(() => best.IsReady, HealthCheck.RecoveryTimeMax);
        isLeading.SetResult();
        ReplaceLostBrokers(mayKeepDisks: false);
        _recoverMetadataAt = _world.Now + ControllerWaitMax;
    }

    /// <summary>Returns false after a power cut, and for the disk errors that the command reports.</summary>
    private bool TryRecover(Machine machine)
    {
        var disk = machine.Disk;
        try
        {
            MetadataRecovery.Recover(
                disk,
                $"{machine.Id}",
                World.Epoch + _world.Now,
                new SeededRandomSource(_world.Random.Fork())
            );
            return disk == machine.Disk;
        }
        catch (Exception e) when (e is DiskException or StorageFailedException or StateJournalFailedException)
        {
            return false;
        }
    }

    /// <summary>A redrive must notice the loss itself.</summary>
    private void LoseOutputs()
    {
        foreach (var group in _workload.Readers.Except([Application.Redrive]))
            _ledger.Groups.LoseOutputs($"{group}");
    }

    /// <summary>The manual's step after an unclean election of <c>__transaction_state</c>.</summary>
    private void RestartTransactionalProducers()
    {
        foreach (
            var program in _workload.Programs.Where(static each =>
                each.Application is Application.Transfers or Application.Processor
            )
        )
            program.Restart();
    }
}
