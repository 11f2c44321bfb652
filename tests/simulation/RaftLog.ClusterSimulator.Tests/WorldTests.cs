using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class WorldTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly World _world = new(seed: 1);

    [Fact]
    public async Task Work_on_another_thread_fails_the_run()
    {
        var violation = await RunAsync(() =>
        {
            var thread = new Thread(() => _world.After(Second, static () => { }));
            thread.Start();
            thread.Join();
            return _world.DelayAsync(Second);
        });

        Assert.Equal("RunsAreDeterministic", violation?.Claim);
    }

    [Fact]
    public async Task A_wait_that_nothing_can_end_fails_the_run()
    {
        var violation = await RunAsync(static () => new TaskCompletionSource().Task);

        Assert.Equal("OperationsEnd", violation?.Claim);
    }

    [Fact]
    public async Task A_pause_defers_the_timers_of_a_process_and_its_end_cancels_them()
    {
        SimulatedProcess paused = new(_world) { PausedUntil = 5 * Second },
            ended = new(_world) { HasEnded = true };
        var never = Task.CompletedTask;

        var violation = await RunAsync(() =>
        {
            never = ended.DelayAsync(Second);
            return paused.DelayAsync(Second);
        });

        Assert.Equal((null, 5 * Second, false), (violation, _world.Now, never.IsCompleted));
    }

    [Fact]
    public async Task A_stalled_link_delivers_everything_later_and_in_order()
    {
        var (network, arrivals) = (new Network(_world), new List<(int Message, TimeSpan At)>());
        var link = network.NewLink(from: 1, to: 2);
        network.Stall(1, Network.AnyHost, Second);

        await RunAsync(() =>
        {
            foreach (var message in Enumerable.Range(0, 20))
                link.Send(() => arrivals.Add((message, _world.Now)));
            return _world.DelayAsync(2 * Second);
        });

        Assert.Equal(Enumerable.Range(0, 20), arrivals.Select(static arrival => arrival.Message));
        Assert.True(arrivals[0].At > Second);
    }

    private async Task<Violation?> RunAsync(Func<Task> scenario)
    {
        await SingleThreadedPool.Ready;
        return await _world.RunAsync(scenario);
    }
}
