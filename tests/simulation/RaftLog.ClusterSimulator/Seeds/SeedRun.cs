using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// One seed: forms a cluster, runs clients under faults and procedures, lets it recover, and checks it.
/// </summary>
internal sealed class SeedRun
{
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(30);

    /// <summary>Longer than a transaction's timeout, a share group's lock and a rebalance together.</summary>
    private static readonly TimeSpan ProgressTimeMax = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMinutes(20);

    private readonly SimulatedCluster _cluster;
    private readonly Ledger _ledger;
    private readonly Supervisor _supervisor;
    private readonly Workload _workload;
    private readonly HealthCheck _health;
    private readonly Operator _operator;

    private SeedRun(World world)
    {
        (World, Swarm, _ledger) = (world, new Swarm(world.Random.Fork()), new Ledger(world));
        _cluster = new SimulatedCluster(world, Swarm.Brokers, Swarm.Configure);
        _cluster.Network.LatencyMsMax = Swarm.NetworkLatencyMsMax;
        _supervisor = new Supervisor(_cluster);
        _workload = new Workload(_cluster, Swarm, _ledger);
        var admin = new AdminClient(new KafkaClient(_cluster, "operator"));
        _health = new HealthCheck(admin);
        _operator = new Operator(admin, _health, Swarm, _supervisor, _workload, _ledger);
    }

    internal World World { get; }

    internal Swarm Swarm { get; }

    /// <summary>Null if the seed has passed.</summary>
    internal Violation? Violation { get; private set; }

    internal static async Task<SeedRun> RunAsync(ulong seed, TextWriter? trace = null)
    {
        var run = new SeedRun(new World(seed, trace));
        run.Violation = await run.World.RunAsync(run.RunAsync);
        return run;
    }

    private async Task RunAsync()
    {
        World.Note($"{Swarm}");
        World.After(RunTimeMax, () => World.Fail("OperationsEnd", $"the run does not end; {_health}"));
        foreach (var machine in _cluster.Machines)
        {
            machine.DiskLatencyMsMax = Swarm.DiskLatencyMsMax;
            _supervisor.Start(machine);
        }

        await World.UntilAsync(() => _cluster.Machines.All(static machine => machine.IsReady), RunTimeMax);
        await _operator.SetUpAsync();
        _workload.Start();
        var end = World.Now + FaultTime;
        await Task.WhenAll(new Faults(_cluster, Swarm, _supervisor, _workload).RunAsync(end), _operator.RunAsync(end));

        World.Note("== the faults have ended");
        await _health.AwaitAsync();
        if (_ledger.Elections.Affected(TopicNames.TransactionState))
            await _operator.EndHangingTransactionsAsync();
        await CheckAsync();
    }

    private async Task CheckAsync()
    {
        _workload.MayWrite = false;
        if (
            !await World.UntilAsync(() => !_workload.Programs.Any(static program => program.IsWriting), ProgressTimeMax)
        )
            World.Fail(
                "ProducersAdvance",
                string.Join(", ", _workload.Programs.Where(static program => program.IsWriting))
            );
        var inputs = await ReadAsync(Topics.Events, readsCommitted: true);
        await World.UntilAsync(
            () => _workload.Readers.All(group => !_ledger.Groups.Undelivered($"{group}", inputs).Any()),
            ProgressTimeMax
        );
        foreach (var group in _workload.Readers)
            CheckGroup(group, inputs);
        if (Swarm.Applications.Contains(Application.Processor) && !_ledger.Elections.Any)
            await CheckOutputsAsync(inputs);

        // The processor may still be writing. Its transaction must end by its timeout.
        foreach (var program in _workload.Programs)
            program.Client.Kill();
        var log = new FinalLog(
            Visible: [.. inputs, .. await ReadAsync(Topics.Results, readsCommitted: true)],
            Stored:
            [
                .. await ReadAsync(Topics.Events, readsCommitted: false),
                .. await ReadAsync(Topics.Results, readsCommitted: false),
            ]
        );
        _ledger.Records.Check(log);
        _ledger.Transactions.Check(log);
        World.Counts["acknowledged records"] = _ledger.Records.AcknowledgedCount;
    }

    private async Task CheckOutputsAsync(List<Record> inputs)
    {
        string? mismatch = null;
        if (!await World.UntilAsync(IsMatchedAsync, ProgressTimeMax, TimeSpan.FromSeconds(1)))
            World.Fail("ProcessingIsExactlyOnce", mismatch!);

        async Task<bool> IsMatchedAsync() =>
            (mismatch = TransactionLedger.FindMismatch(inputs, await ReadAsync(Topics.Results, readsCommitted: true)))
                is null;
    }

    private void CheckGroup(Application group, List<Record> inputs)
    {
        if (_ledger.Groups.Undelivered($"{group}", inputs).ToList() is not [var first, ..] missing)
            return;
        List<ClientProgram> members = [.. _workload.Programs.Where(program => program.Application == group)];
        var isBlocked = members.Exists(static member =>
            member.Client.LastError.EndsWith($"{ErrorCode.UnstableOffsetCommit}", StringComparison.Ordinal)
        );
        var openFault =
            isBlocked && _ledger.Elections.Affected(TopicNames.TransactionState)
                ? OpenFaults.CoordinatorElectionBlocksGroup
            : missing.TrueForAll(record =>
                _ledger.Elections.Affected(record.Partition)
                && _ledger.Groups.WasSkippedByRemovedMember($"{group}", record)
            )
                ? OpenFaults.RemovedMemberCommitsOldOffset
            : null;
        var detail =
            $"{group} has not received {missing.Count} records, such as {first}; members: {string.Join(", ", members)}";
        World.Fail(new Violation("GroupsReceiveEveryRecord", detail), openFault);
    }

    /// <summary>Reads a topic up to its high watermarks, which needs every transaction to end.</summary>
    private async Task<List<Record>> ReadAsync(string topic, bool readsCommitted)
    {
        var (client, records) = (new KafkaClient(_cluster, "checker"), new List<Record>());
        foreach (var partition in _operator.WorkloadPartitions.Where(partition => partition.Topic == topic))
        {
            var reader = new PartitionReader(client, partition, position: 0) { ReadsCommitted = readsCommitted };
            for (
                var end = World.Now + ProgressTimeMax;
                !(reader.Position >= reader.HighWatermark);
                records.AddRange(await reader.PollAsync())
            )
            {
                if (World.Now > end)
                    World.Fail(
                        "TransactionsEnd",
                        $"{partition} cannot be read beyond offset {reader.Position}: {client.LastError}"
                    );
            }
        }

        return records;
    }
}
