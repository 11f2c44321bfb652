using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Scale;

internal enum ScaleStep
{
    Formation,
    TopicCreation,
    Idling,

    /// <summary>From a kill until the metadata shows a live leader and a live ISR for every partition.</summary>
    BrokerDeath,

    /// <summary>From the start until the preferred leaders are back, and every group is quiesced.</summary>
    BrokerReturn,
    RackDeath,
    RackReturn,

    /// <summary>Each broker stops when the previous one is in sync again.</summary>
    RollingRestart,
}

/// <summary>Takes a cluster without clients through routine events, and counts the work that each causes.</summary>
/// <remarks>Each of three racks has one voter of the metadata group, and one replica of each partition.</remarks>
internal sealed class ScaleRun(World world, int brokers, int partitions)
{
    internal const int BrokersMin = Racks + 1;
    internal const int BrokersMax = 100;

    private const int Racks = 3;
    private const int PartitionsPerTopic = 1000;

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StepTimeMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly SimulatedCluster _cluster = new(world, seeds: Racks, static options =>
        options.Node.Rack = $"rack-{options.Node.Id % Racks}"
    );

    private IEnumerable<Machine> Ready => _cluster.Machines.Where(static machine => machine.IsReady);

    internal async IAsyncEnumerable<(ScaleStep Step, Cost Cost)> RunAsync()
    {
        List<Machine> all = [.. Enumerable.Range(1, brokers).Select(id => _cluster[id])];
        yield return await MeasureAsync(ScaleStep.Formation, () => StartAsync(all));
        yield return await MeasureAsync(ScaleStep.TopicCreation, CreateTopicsAsync);
        yield return await MeasureAsync(ScaleStep.Idling, () => world.DelayAsync(IdleTime));

        yield return await MeasureAsync(ScaleStep.BrokerDeath, () => KillAsync([all[^1]]));
        yield return await MeasureAsync(ScaleStep.BrokerReturn, () => ReturnAsync([all[^1]]));

        var controller = all.Single(static machine => machine.Server.Member.Metadata.IsController);
        var rack = all.FindAll(machine => machine.Id % Racks == controller.Id % Racks);
        yield return await MeasureAsync(ScaleStep.RackDeath, () => KillAsync(rack));
        yield return await MeasureAsync(ScaleStep.RackReturn, () => ReturnAsync(rack));

        yield return await MeasureAsync(ScaleStep.RollingRestart, async () =>
        {
            foreach (var machine in all)
            {
                await machine.StopAsync();
                await StartAsync([machine]);
            }

            await SettleAsync();
        });
    }

    private async Task<(ScaleStep, Cost)> MeasureAsync(ScaleStep step, Func<Task> run)
    {
        world.Count($"{step}");
        var before = Cost.SoFar(_cluster);
        await run();
        return (step, Cost.SoFar(_cluster).Since(before));
    }

    private async Task CreateTopicsAsync()
    {
        var admin = new AdminClient(new KafkaClient(_cluster, "operator"));
        for (var created = 0; created < partitions; created += PartitionsPerTopic)
        {
            var count = Math.Min(PartitionsPerTopic, partitions - created);
            var error = await admin.CreateTopicAsync($"t{created / PartitionsPerTopic}", count, replicas: Racks);
            if (error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                world.Fail("ProceduresComplete", $"creating a topic: {error}");
        }

        await SettleAsync();
    }

    private Task KillAsync(List<Machine> machines)
    {
        machines.ForEach(static machine => machine.Kill());
        return UntilAsync("the partitions have live leaders", () =>
            All(partition => partition.State.InSync.All(id => _cluster[id.Value].IsReady))
        );
    }

    private async Task ReturnAsync(List<Machine> machines)
    {
        await StartAsync(machines);
        await SettleAsync();
    }

    private Task StartAsync(List<Machine> machines)
    {
        machines.ForEach(static machine => machine.Start());
        return UntilAsync("the brokers are in sync", () =>
            machines.TrueForAll(static machine => machine.IsReady)
            && All(static partition => partition.State.InSync.Length == Racks)
        );
    }

    private Task SettleAsync() =>
        UntilAsync("the preferred leaders are quiesced", () =>
            Ready
                .SelectMany(static machine => machine.Server.Node.Host.Partitions)
                .All(static each => each.Replica.Node.IsQuiesced)
            && All(static partition =>
                partition.Leader == partition.PreferredLeader && partition.State.InSync.Length == Racks
            )
        );

    /// <summary>True if there is a controller, and all partitions in its metadata satisfy the condition.</summary>
    private bool All(Func<PartitionImage, bool> holds) =>
        Ready.Select(static machine => machine.Server.Member.Metadata).FirstOrDefault(static each => each.IsController)
            is { } controller
        && controller.Image.TopicsByName.Values.All(topic => topic.Partitions.All(holds));

    private async Task UntilAsync(string goal, Func<bool> holds)
    {
        if (!await world.UntilAsync(() => Task.FromResult(holds()), StepTimeMax, PollInterval))
            world.Fail("ClusterHeals", $"not within {StepTimeMax}: {goal}");
    }
}
