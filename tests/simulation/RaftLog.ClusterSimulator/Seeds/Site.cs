using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>A cluster with its bucket, its service manager and the operator's connections.</summary>
internal sealed class Site
{
    internal const string SourceName = "primary";

    private readonly World _world;
    private readonly Swarm _swarm;
    private readonly Site? _source;

    /// <summary>With a <paramref name="source"/>, the site is its standby.</summary>
    internal Site(World world, Swarm swarm, MemoryObjectStore bucket, Site? source = null)
    {
        (_world, _swarm, _source, Bucket) = (world, swarm, source, bucket);
        Seeds = [.. Enumerable.Range(1, swarm.Brokers)];
        Cluster = new SimulatedCluster(world, swarm.Brokers, Configure)
        {
            Log = Elections,
            OpenStore = process => new StoreLink(bucket, process, () => NextStoreLatency(process)),
            TuneTiering = static options => options with { ObjectBytes = 32 << 10, BlockBytes = 8 << 10 },
            OpenSourceNetwork = source is null ? null : process => new SourceNetwork(source.Cluster, process),
        };
        Cluster.Network.LatencyMsMax = swarm.NetworkLatencyMsMax;
        Supervisor = new Supervisor(Cluster, swarm.DiskLatencyMsMax, swarm.Faults.Contains(Fault.FullDisk));
        Admin = new AdminClient(new KafkaClient(Cluster, "operator"));
        Health = new HealthCheck(Admin);
    }

    internal SimulatedCluster Cluster { get; }

    internal MemoryObjectStore Bucket { get; }

    internal Supervisor Supervisor { get; }

    internal AdminClient Admin { get; }

    internal HealthCheck Health { get; }

    internal ElectionLog Elections { get; } = new();

    /// <summary>The value of <c>cluster.seeds</c> at the next start.</summary>
    internal SortedSet<int> Seeds { get; }

    /// <summary>The time until which a process cannot reach the bucket.</summary>
    internal Dictionary<SimulatedProcess, TimeSpan> StoreOutages { get; } = [];

    internal Task StartAsync()
    {
        foreach (var machine in Cluster.Machines)
            Supervisor.Start(machine);
        return RepeatAsync("the start of the brokers", () =>
            Task.FromResult(Cluster.Machines.All(static machine => machine.IsReady))
        );
    }

    internal void Destroy()
    {
        foreach (var machine in Cluster.Machines)
            Supervisor.Decommission(machine);
    }

    /// <summary>Repeats a step of a procedure until it succeeds, and fails the run if it never does.</summary>
    internal async Task RepeatAsync(string step, Func<Task<bool>> attempt)
    {
        for (
            var end = _world.Now + HealthCheck.RecoveryTimeMax;
            !await attempt();
            await _world.DelayAsync(HealthCheck.Interval)
        )
        {
            if (_world.Now >= end)
                _world.Fail("ProceduresComplete", $"{step}: {Admin.Api.LastError}; {Admin.Client.LastError}");
        }
    }

    /// <summary>Repeats a step until it has a result.</summary>
    internal async Task<T> RepeatAsync<T>(string step, Func<Task<T?>> attempt)
        where T : class
    {
        T? result = null;
        await RepeatAsync(step, async () => (result = await attempt()) is not null);
        return result!; // A failed run does not return here.
    }

    private TimeSpan? NextStoreLatency(SimulatedProcess process) =>
        _world.Now < StoreOutages.GetValueOrDefault(process) ? null : _world.RandomTime(1, _swarm.StoreLatencyMsMax);

    private void Configure(BrokerOptions options)
    {
        _swarm.Configure(options);
        options.Cluster.Seeds =
        [
            .. Seeds.Select(static id => new SeedOptions { Id = id, Address = $"127.0.0.1:{id}" }),
        ];
        if (_source is null)
            return;
        options.MirrorSources.Add(
            new()
            {
                Name = SourceName,
                BootstrapServers = string.Join(',', _source.Seeds.Select(static id => $"broker-{id}:9092")),
                SchemaRegistry = { Url = options.SchemaRegistry.Port is null ? null : "http://primary.invalid" },
            }
        );
    }
}
