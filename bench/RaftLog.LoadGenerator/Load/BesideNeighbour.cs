using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Runs a load while a second client produces and consumes a few records in another topic.</summary>
internal sealed class BesideNeighbour(ILoad load, Topic quietTopic, OpenLoop neighbour) : ILoad
{
    public long Records => load.Records;

    public Latencies Latencies => load.Latencies;

    internal LatencySummary? NeighbourLatency => LatencySummary.Of(neighbour.Latencies.Histogram);

    internal static async Task<ILoad> CreateAsync(ILoad load, Workload workload, ISystemUnderTest system)
    {
        var quiet = workload with { Partitions = 1, Producers = 1, RatePerSecond = workload.NeighbourRate };
        var topic = await Topic.CreateAsync(system, quiet);
        return new BesideNeighbour(load, topic, new OpenLoop(quiet, system, topic));
    }

    public Task DriveAsync(TimeSpan duration) =>
        Task.WhenAll(neighbour.DriveAsync(duration), load.DriveAsync(duration));

    public async Task<long> VerifyAsync() => await load.VerifyAsync() + await neighbour.VerifyAsync();

    public async ValueTask DisposeAsync()
    {
        await load.DisposeAsync();
        await neighbour.DisposeAsync();
        quietTopic.Dispose();
    }
}
