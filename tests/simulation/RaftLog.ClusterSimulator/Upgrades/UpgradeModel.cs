using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.ClusterSimulator.Seeds;
using RaftLog.Configs;
using RaftLog.Records;
using RaftLog.Server;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Upgrades;

/// <summary>
/// One seed: the offline upgrade of what an earlier release stored, while brokers crash. In some seeds, a broker first
/// holds the format level or is dead, until the operator acts on that.
/// </summary>
internal sealed class UpgradeModel
{
    private const string Topic = "orders";

    private readonly World _world;
    private readonly StoredCluster _stored;
    private readonly MemoryObjectStore _bucket = new();
    private readonly SimulatedCluster _cluster;
    private readonly Supervisor _supervisor;
    private readonly List<Record> _acknowledged = [];
    private Action<BrokerOptions>? _operatorsChange;

    internal UpgradeModel(World world, StoredCluster stored)
    {
        (_world, _stored) = (world, stored);
        _cluster = new SimulatedCluster(world, stored.IsStandalone ? 0 : 3, Configure)
        {
            OpenStore = process => new StoreLink(_bucket, process, () => world.RandomTime(1, 20)),
        };
        _supervisor = new Supervisor(_cluster, diskLatencyMsMax: world.Pick([1, 10]));
    }

    internal async Task RunAsync()
    {
        _world.Count($"upgrade from level {_stored.FormatLevel}", _stored.Name);
        _world.After(TimeSpan.FromMinutes(15), () => _world.Fail("OperationsEnd", "the run does not end"));
        _stored.Install(_cluster, _bucket);
        var blocker = _world.Pick(_cluster.Machines);
        List<Task> starts = [];
        if (_world.Random.Chance(0.3))
            starts.Add(_supervisor.HoldAsync(blocker, () => HoldLevelAsync(blocker)));
        else if (!_stored.IsStandalone && _world.Random.Chance(0.5))
            starts.Add(_supervisor.HoldAsync(blocker, () => UpgradeWithoutAsync(blocker)));
        starts.AddRange(_cluster.Machines.Select(each => _supervisor.KeepDownAsync(each, _world.RandomTime(0, 2000))));

        var upgrade = UpgradeAsync(Task.WhenAll(starts));
        await Task.WhenAll(upgrade, InjectFaultsAsync(upgrade), ProduceAsync(upgrade));
        await AwaitReadyAsync(_cluster.Machines);
        await CheckAsync();
    }

    private void Configure(BrokerOptions options)
    {
        options.Tiering.Url = _bucket.Objects.IsEmpty ? null : StoreLink.Url;
        _operatorsChange?.Invoke(options);
    }

    /// <summary>The faults continue for a while, because the first uploads, compactions and snapshots follow.</summary>
    private async Task UpgradeAsync(Task starts)
    {
        await starts;
        await _world.UntilAsync(() => _cluster.Machines.Any(static each => each.IsReady), TimeSpan.FromSeconds(20));
        await _world.DelayAsync(_world.RandomTime(0, 8000));
    }

    private async Task HoldLevelAsync(Machine holder)
    {
        _world.Count("held level", $"broker {holder.Id}");
        await _world.DelayAsync(_world.RandomTime(0, 2000));
        var process = holder.Start(static options => options.Cluster.HoldFormatLevel = true);
        await _world.DelayAsync(TimeSpan.FromSeconds(5));
        if (
            process.Started.Exception?.InnerException is { } failure and not BrokerStartException
            && !process.Time.HasEnded
        )
            _world.Fail("NothingThrows", $"{failure}");
        RequireNoUpgrade("HoldIsKept");
        holder.Kill();
    }

    /// <summary>The dead broker returns only after the others serve clients.</summary>
    private async Task UpgradeWithoutAsync(Machine dead)
    {
        _world.Count("dead broker", $"broker {dead.Id}");
        await _world.DelayAsync(TimeSpan.FromSeconds(8));
        RequireNoUpgrade("UpgradeAwaitsEveryBroker");
        var others = _cluster.Machines.Where(each => each != dead).ToList();
        var chosen = _world.Pick(others);
        _operatorsChange = options => options.Cluster.UpgradeWithout = options.Node.Id == chosen.Id ? [dead.Id] : [];
        chosen.Kill();
        _supervisor.Start(chosen);
        await AwaitReadyAsync(others);
    }

    private void RequireNoUpgrade(string claim)
    {
        foreach (var machine in _cluster.Machines)
        {
            var level = MetadataRecovery.Inspect(machine.Disk.Clone(), $"broker {machine.Id}").Image.FormatLevel;
            if (machine.IsReady || level != _stored.FormatLevel)
                _world.Fail(claim, $"broker {machine.Id} has format level {level}, and IsReady is {machine.IsReady}");
        }
    }

    private async Task AwaitReadyAsync(IReadOnlyList<Machine> machines)
    {
        foreach (var machine in machines)
        {
            if (!await _world.UntilAsync(() => machine.IsReady, HealthCheck.RecoveryTimeMax))
                _world.Fail("UpgradeCompletes", $"broker {machine.Id} does not become ready");
            else if (machine.Server.Member.Metadata.Image.FormatLevel < ClusterFeatures.FormatLevelMin)
                _world.Fail("UpgradeCompletes", $"broker {machine.Id} serves clients at an old format level");
        }
    }

    /// <summary>Completes when the last fault has ended.</summary>
    private async Task InjectFaultsAsync(Task until)
    {
        List<Task> running = [];
        for (var pauseMsMax = _world.Pick([1000, 2000, 4000]); !until.IsCompleted; )
        {
            await _world.DelayAsync(_world.RandomTime(0, pauseMsMax));
            var (machine, duration) = (_world.Pick(_cluster.Machines), _world.RandomTime(10, 1000));
            var fault = _world.Pick([Fault.Kill, Fault.PowerCut, Fault.PowerCutInWrite, Fault.Blackout]);
            _world.Count($"fault {fault}", $"broker {machine.Id} for {duration.TotalSeconds:F3} s");
            if (fault == Fault.Kill)
                machine.Kill();
            running.Add(
                fault switch
                {
                    Fault.Kill => _supervisor.KeepDownAsync(machine, duration),
                    Fault.PowerCut => _supervisor.CutPowerAsync(machine, duration),
                    Fault.PowerCutInWrite => CutPowerInNextRunAsync(machine, duration),
                    _ => Task.WhenAll(_cluster.Machines.Select(each => _supervisor.CutPowerAsync(each, duration))),
                }
            );
        }

        await Task.WhenAll(running);
    }

    /// <summary>A waiting broker writes little, so the power fails in its first writes after the wait.</summary>
    private async Task CutPowerInNextRunAsync(Machine machine, TimeSpan duration)
    {
        await _world.UntilAsync(() => machine.Process is not null, duration);
        await _supervisor.CutPowerInWriteAsync(machine, duration + TimeSpan.FromSeconds(1));
    }

    private async Task ProduceAsync(Task until)
    {
        var client = new KafkaClient(_cluster, "producer") { RecordAge = -_stored.ClockSkew };
        TopicPartition partition = new(Topic, 1);
        for (var count = 0; !until.IsCompleted; count++)
        {
            var request = Batches.Produce(client, partition, new RecordBatchOptions(), [$"new {count}"]);
            var response = await client.SendAsync<ProduceResponse>(partition, request, 9);
            if (response is not null && response.Error() == ErrorCode.None)
                _acknowledged.Add(
                    new(partition, response.Responses[0].PartitionResponses[0].BaseOffset, $"new {count}")
                );
            await client.BackOffAsync();
        }
    }

    private async Task CheckAsync()
    {
        var client = new KafkaClient(_cluster, "reader");
        foreach (var stored in _stored.Partitions)
        {
            var found = (
                (await ReadAsync(client, stored.Name, stored.StableEnd, isCommitted: true)).Count,
                (await ReadAsync(client, stored.Name, stored.End, isCommitted: false)).Count
            );
            if (found != (stored.Committed, stored.All))
                _world.Fail("StoredDataSurvives", $"{stored} has {found} committed and all records");
        }

        foreach (var (group, partition, offset) in _stored.Offsets)
        {
            if (await new AdminClient(client).ListOffsetAsync(group, partition) is var found && found != offset)
                _world.Fail("StoredDataSurvives", $"group {group} is at {found} in {partition}, and was at {offset}");
        }

        var served = await ReadAsync(client, new(Topic, 1), long.MaxValue, isCommitted: false);
        if (_acknowledged.Except(served).ToList() is [var lost, ..])
            _world.Fail("AcknowledgedRecordsSurvive", $"{lost} is missing");
        if (_acknowledged.Count > 0)
            _world.Count("records written meanwhile");
    }

    private async Task<List<Record>> ReadAsync(KafkaClient client, TopicPartition name, long end, bool isCommitted)
    {
        var reader = new PartitionReader(client, name, PartitionReader.Earliest) { ReadsCommitted = isCommitted };
        var records = await reader.ReadAsync(HealthCheck.RecoveryTimeMax, end);
        if (records is null)
            _world.Fail("StoredDataSurvives", $"{name} cannot be read: {client.LastError}");
        return records ?? [];
    }
}
