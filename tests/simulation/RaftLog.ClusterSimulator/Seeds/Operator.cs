using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Seeds;

internal enum Procedure
{
    /// <summary>SIGTERM and a start. Sometimes the clients restart too, as on a shared machine.</summary>
    Restart,

    PreferredElection,
    Reassignment,

    /// <summary>Deletes and creates a topic that the workload does not use.</summary>
    TopicRecreation,

    Growth,

    /// <summary>Replaces one disk of a healthy cluster.</summary>
    DiskReplacement,
}

/// <summary>Runs the manual's procedures one after another, while faults occur.</summary>
internal sealed class Operator(
    AdminClient admin,
    HealthCheck health,
    Swarm swarm,
    Supervisor supervisor,
    Workload workload,
    Ledger ledger
)
{
    private const string ScratchTopic = "scratch";

    private readonly World _world = admin.Client.World;
    private readonly SimulatedCluster _cluster = admin.Client.Cluster;

    internal IEnumerable<TopicPartition> WorkloadPartitions =>
        from topic in (string[])[Topics.Events, Topics.Results]
        from index in Enumerable.Range(0, swarm.Partitions)
        select new TopicPartition(topic, index);

    /// <summary>Creates the topics, and gives each group its first offsets.</summary>
    internal async Task SetUpAsync()
    {
        foreach (var topic in (string[])[Topics.Events, Topics.Results])
        {
            if (
                await admin.CreateTopicAsync(topic, swarm.Partitions, swarm.Replicas)
                is not ErrorCode.None
                    and var error
            )
                _world.Fail("ErrorsAreRetriable", $"creating {topic} got {error}");
        }

        // The first lookup of a coordinator creates its topic.
        foreach (var coordinator in (Coordinator[])[Coordinator.OfGroup("any"), Coordinator.OfTransaction("any")])
            await admin.Client.CallAnyAsync<FindCoordinatorResponse>(coordinator.Lookup, Coordinator.LookupVersion);
        foreach (var group in workload.Readers)
        {
            IWireMessage response =
                group == Application.Queue
                    ? await admin.SetGroupConfigAsync($"{group}", "share.auto.offset.reset", "earliest")
                    : await admin.SeekToStartAsync($"{group}", Topics.Events, swarm.Partitions);
            ledger.Expect(admin.Client, response);
        }
    }

    internal async Task RunAsync(TimeSpan until)
    {
        if (swarm.LosesMajority)
        {
            await _world.DelayAsync(_world.RandomTime(3000, 10_000));
            await health.AwaitAsync();
            await new LostMajority(admin, health, supervisor, ledger.Elections).RunAsync(AnyPartition());
        }

        while (swarm.Procedures.Count > 0 && _world.Now < until)
        {
            await _world.DelayAsync(_world.RandomTime(0, 5000));
            var (procedure, machine) = (_world.Pick(swarm.Procedures), _world.Pick(_cluster.Machines));
            if (!await IsPossibleAsync(procedure, machine))
                continue;
            _world.Count($"procedure {procedure}", $"broker {machine.Id}");
            await (
                procedure switch
                {
                    Procedure.Restart => RestartAsync(machine),
                    Procedure.PreferredElection => admin.TryElectPreferredLeadersAsync(),
                    Procedure.Reassignment => ReassignAsync(),
                    Procedure.TopicRecreation => RecreateTopicAsync(),
                    Procedure.Growth => supervisor.HoldAsync(_cluster[_cluster.Machines.Count + 1], static () =>
                        Task.CompletedTask
                    ),
                    _ => ReplaceDiskAsync(machine),
                }
            );
        }
    }

    /// <summary>The manual's steps after an unclean election of <c>__transaction_state</c>.</summary>
    internal async Task EndHangingTransactionsAsync()
    {
        foreach (
            var program in workload.Programs.Where(static p =>
                p.Application is Application.Transfers or Application.Processor
            )
        )
            program.Restart();
        var silence = TimeSpan.FromSeconds(40);
        await _world.DelayAsync(silence + TimeSpan.FromSeconds(1));
        foreach (var partition in WorkloadPartitions)
            await admin.AbortHangingAsync(partition, silence);
    }

    private async Task<bool> IsPossibleAsync(Procedure procedure, Machine machine) =>
        procedure switch
        {
            Procedure.Restart => machine.IsReady,
            Procedure.Growth => swarm.Brokers > 1 && _cluster.Machines.Count == swarm.Brokers && swarm.Brokers < 5,
            Procedure.DiskReplacement => swarm.Brokers >= 3 && await health.IsHealthyAsync(),
            _ => true,
        };

    private Task RestartAsync(Machine machine) => supervisor.HoldAsync(machine, async () =>
        {
            await machine.StopAsync();
            await _world.DelayAsync(_world.RandomTime(0, 3000));
            foreach (var program in workload.Programs.Where(_ => _world.Random.Chance(0.3)))
                program.Restart();
        });

    private TopicPartition AnyPartition()
    {
        var topic = _world.Pick([
            Topics.Events,
            Topics.Events,
            Topics.Results,
            TopicNames.ConsumerOffsets,
            TopicNames.TransactionState,
        ]);
        return new(
            topic,
            _world.Random.Next(
                topic is Topics.Events or Topics.Results ? swarm.Partitions : swarm.CoordinatorPartitions
            )
        );
    }

    private async Task ReassignAsync() =>
        await admin.TryReassignAsync(
            AnyPartition(),
            [.. _world.Shuffled(_cluster.Machines).Take(swarm.Replicas).Select(static machine => machine.Id)]
        );

    private async Task RecreateTopicAsync()
    {
        await admin.TryDeleteTopicAsync(ScratchTopic);
        await admin.CreateTopicAsync(ScratchTopic, partitions: 2, swarm.Replicas);
    }

    /// <summary>No further data is destroyed until the broker has its replicas again.</summary>
    private async Task ReplaceDiskAsync(Machine machine)
    {
        machine.ReplaceDisk();
        await supervisor.HoldAsync(machine, () => _world.DelayAsync(_world.RandomTime(0, 3000)));
        await health.AwaitAsync();
    }
}
