using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Seeds;

internal enum Procedure
{
    /// <summary>SIGTERM and a start. Sometimes the clients restart too, as on a shared machine.</summary>
    Restart,

    PreferredElection,
    Backup,

    /// <summary>Deletes the records that all groups have committed, as Kafka Streams does.</summary>
    Trim,

    /// <summary>
    /// This and the later procedures change the layout, so they wait until the last incident is over.
    /// </summary>
    Reassignment,

    /// <summary>Deletes and creates a topic that the workload does not use.</summary>
    TopicRecreation,

    Growth,

    /// <summary>Drains a broker, stops it and unregisters it.</summary>
    Removal,

    /// <summary>Replaces one disk of a healthy cluster.</summary>
    DiskReplacement,
}

/// <summary>Runs the manual's routine procedures one after another, while faults occur.</summary>
internal sealed class Operator(Deployment deployment, BackupProcedures backups)
{
    private const string ScratchTopic = "scratch";

    private readonly World _world = deployment.World;
    private readonly Swarm _swarm = deployment.Swarm;
    private readonly Ledger _ledger = deployment.Ledger;
    private bool _hasGrown;

    private Site Site => deployment.Site;

    private AdminClient Admin => Site.Admin;

    /// <summary>Creates the topics, and gives each group its first offsets.</summary>
    internal async Task SetUpAsync()
    {
        foreach (
            var topic in _swarm
                .PartitionsOf(Topics.Events, Topics.Results, Topics.DeadLetters)
                .GroupBy(static each => each.Topic)
        )
        {
            var error = await Admin.CreateTopicAsync(topic.Key, topic.Count(), _swarm.Replicas, ConfigsOf(topic.Key));
            if (error != ErrorCode.None)
                _world.Fail("ErrorsAreRetriable", $"creating {topic.Key} got {error}");
        }

        // A topic's restore can go back to this state, in which the queue has no position.
        await backups.BackUpAsync();
        await PrepareAsync(Site);
        if (_swarm.Applications.Contains(Application.Schemas))
            await Site.RepeatAsync("the first schema", () =>
                new SchemaClient(Admin.Client, _ledger.Schemas).TryRegisterAsync("first")
            );
        foreach (var group in deployment.Workload.Readers)
        {
            IWireMessage response =
                group == Application.Queue
                    ? await Admin.SeekQueueToStartAsync($"{group}", Topics.Events, _swarm.Partitions)
                    : await Admin.SeekToStartAsync($"{group}", Topics.Events, _swarm.Partitions);
            _ledger.Expect(Admin.Client, response);
        }

        await backups.BackUpAsync();
    }

    /// <summary>Creates the coordinators' topics, and sets the group configs, which a mirror does not copy.</summary>
    internal async Task PrepareAsync(Site site)
    {
        var (admin, queue) = (site.Admin, $"{Application.Queue}");
        foreach (var coordinator in (Coordinator[])[Coordinator.OfGroup("any"), Coordinator.OfTransaction("any")])
            await admin.Client.CallAnyAsync<FindCoordinatorResponse>(coordinator.Lookup, Coordinator.LookupVersion);
        if (!_swarm.HasDeadLetters)
            return;
        _ledger.Expect(admin.Client, await admin.SetGroupConfigAsync(queue, GroupConfigs.DeadLetterCopyEnable, "true"));
        _ledger.Expect(
            admin.Client,
            await admin.SetGroupConfigAsync(queue, GroupConfigs.DeadLetterTopic, Topics.DeadLetters)
        );
    }

    /// <summary>
    /// Stands for an outage in which all of the input has expired. No claim allows retention to delete it, because the
    /// pause after the recovery is longer than the seed.
    /// </summary>
    internal async Task ExpireInputAsync()
    {
        if (!_swarm.ExpiresInput || !deployment.IsInputRecovered)
            return;
        _world.Count("input expired");
        var retentionMs = $"{(Swarm.RecordAge / 2).TotalMilliseconds}";
        var set = await Admin.SetConfigAsync(
            ConfigResourceType.Topic,
            Topics.Events,
            TopicConfigs.RetentionMs,
            retentionMs
        );
        _ledger.Expect(Admin.Client, set);
    }

    internal async Task RunAsync(TimeSpan until, bool mayChangeLayout)
    {
        while (_world.Now < until)
        {
            await _world.DelayAsync(_world.RandomTime(0, 5000));
            var machine = _world.Pick(Site.Cluster.Machines);
            var possible = _swarm
                .Procedures.Where(each =>
                    (mayChangeLayout || each < Procedure.Reassignment) && IsPossible(each, machine)
                )
                .ToList();
            if (possible.Count > 0)
                await RunAsync(_world.Pick(possible), machine);
        }
    }

    internal TopicPartition AnyPartition() =>
        _world.Pick(
            _swarm.PartitionsOf(
                Topics.Events,
                Topics.Events,
                Topics.Results,
                Topics.Results,
                TopicNames.ConsumerOffsets,
                TopicNames.TransactionState,
                TopicNames.TransactionState,
                TopicNames.Schemas
            )
        );

    internal async Task TrimAsync()
    {
        foreach (var partition in _swarm.PartitionsOf(Topics.Events))
        {
            List<long> positions = [];
            foreach (var group in deployment.Workload.Readers)
                positions.Add(
                    group == Application.Queue
                        ? await Admin.FetchQueueStartAsync($"{group}", partition)
                        : (await Admin.FetchOffsetAsync($"{group}", partition)).CommittedOffset
                );
            var reader = new PartitionReader(Admin.Client, partition, PartitionReader.Earliest)
            {
                ReadsCommitted = false,
            };
            if (
                await reader.ReadAsync(TimeSpan.FromSeconds(5), positions.Append(long.MaxValue).Min())
                is not [.., var last] records
            )
                continue;
            _world.Note($"== trimming {partition} through offset {last.Offset}");
            _ledger.Trimmed.UnionWith(records.Select(static record => record.Value));
            _ledger.Expect(Admin.Client, await Admin.TrimAsync(partition, last.Offset + 1));
        }
    }

    private IEnumerable<(string, string)> ConfigsOf(string topic)
    {
        if (topic == Topics.DeadLetters)
            yield return (TopicConfigs.AcceptsDeadLetters, "true");
        if (_swarm.HasSmallSegments)
            yield return (TopicConfigs.SegmentBytes, "8192");
        if (_swarm is { HasSmallSegments: true, HasBucket: true })
            yield return (TopicConfigs.LocalRetentionBytes, "0");
    }

    private bool IsPossible(Procedure procedure, Machine machine) =>
        procedure switch
        {
            Procedure.Restart => machine.IsReady,
            Procedure.Backup => _swarm.HasBucket,
            Procedure.Trim => _swarm.MayTrim,
            Procedure.Growth => _swarm.Brokers is > 1 and < 5 && !_hasGrown,
            Procedure.Removal => Site.Cluster.Machines.Count > 3,
            Procedure.DiskReplacement => _swarm.Brokers >= 3,
            _ => true,
        };

    private Task RunAsync(Procedure procedure, Machine machine)
    {
        _world.Count($"procedure {procedure}", $"broker {machine.Id}");
        return procedure switch
        {
            Procedure.Restart => RestartAsync(machine),
            Procedure.PreferredElection => Admin.TryElectPreferredLeadersAsync(),
            Procedure.Backup => backups.TryBackUpAsync(),
            Procedure.Trim => TrimAsync(),
            Procedure.Reassignment => ReassignAsync(),
            Procedure.TopicRecreation => RecreateTopicAsync(),
            Procedure.Growth => GrowAsync(),
            Procedure.Removal => new BrokerRemoval(Site, machine).RunAsync(),
            _ => ReplaceDiskAsync(machine),
        };
    }

    private Task RestartAsync(Machine machine) => Site.Supervisor.HoldAsync(machine, async () =>
        {
            await machine.StopAsync();
            await _world.DelayAsync(_world.RandomTime(0, 3000));
            foreach (var program in deployment.Workload.Programs.Where(_ => _world.Random.Chance(0.3)))
                program.Restart();
        });

    private async Task ReassignAsync() =>
        await Admin.TryReassignAsync(
            AnyPartition(),
            [.. _world.Shuffled(Site.Cluster.Machines).Take(_swarm.Replicas).Select(static machine => machine.Id)]
        );

    private async Task RecreateTopicAsync()
    {
        await Admin.TryDeleteTopicAsync(ScratchTopic);
        await Admin.CreateTopicAsync(ScratchTopic, partitions: 2, _swarm.Replicas);
    }

    private Task GrowAsync()
    {
        _hasGrown = true;
        Site.Supervisor.Start(Site.Cluster[_swarm.Brokers + 1]);
        return Task.CompletedTask;
    }

    /// <summary>No further data is destroyed until the broker has its replicas again.</summary>
    private async Task ReplaceDiskAsync(Machine machine)
    {
        if (!await Site.Health.IsHealthyAsync())
            return;
        _world.Count("disk replaced", $"broker {machine.Id}");
        var powerCuts = PowerCuts();
        machine.ReplaceDisk();
        await Site.Supervisor.HoldAsync(machine, () => _world.DelayAsync(_world.RandomTime(0, 3000)));

        // A torn write makes a second voter suspect, and its group then needs the operator (ADR 0028).
        if (
            !await _world.UntilAsync(Site.Health.IsHealthyAsync, TimeSpan.FromMinutes(1), HealthCheck.Interval)
            && PowerCuts() > powerCuts
        )
        {
            _world.Count("power cut during a replacement");
            await new LostMajority(deployment).RecoverAsync();
        }

        await Site.Health.AwaitAsync();

        int PowerCuts() => Site.Cluster.Machines.Where(each => each != machine).Sum(static each => each.Boots);
    }
}
