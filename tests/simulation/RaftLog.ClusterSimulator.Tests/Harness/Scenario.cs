using System.Runtime.CompilerServices;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>Runs a test in a simulated world. All durations are virtual time.</summary>
internal static class Scenario
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(5);
    private static World? _world;

    internal static World CurrentWorld =>
        _world ?? throw new InvalidOperationException($"No simulation runs. Wrap the test in {nameof(SimulateAsync)}.");

    internal static TimeProvider Clock => new SimulatedProcess(CurrentWorld);

    internal static SeededRandomSource SeededRandom => new(CurrentWorld.Random);

    /// <summary>Uses the seed <c>RAFTLOG_TEST_SEED</c>. The output of a failed test has the brokers' logs.</summary>
    internal static async Task SimulateAsync(Func<Task> test, TimeSpan? durationMax = null)
    {
        await SingleThreadedPool.Ready;
        using var trace = new StringWriter();
        _world = new World(RandomRuns.Seed, trace);
        try
        {
            if (await _world.RunAsync(() => test().WaitAsync(durationMax ?? DurationMax, Clock)) is { } violation)
                Assert.Fail($"{violation}");
        }
        catch
        {
            TestContext.Current.TestOutputHelper?.Write($"{RandomRuns.Variables}\n{trace}");
            throw;
        }
        finally
        {
            _world = null;
        }
    }

    internal static Task EventuallyAsync(
        Func<bool> holds,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => EventuallyAsync(() => Task.FromResult(holds()), claim);

    internal static Task EventuallyAsync(
        Func<Task<bool>> holds,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => EventuallyAsync(holds, WaitTimeout, claim);

    internal static async Task EventuallyAsync(
        Func<Task<bool>> holds,
        TimeSpan timeout,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => Assert.True(await CurrentWorld.UntilAsync(holds, timeout, PollInterval), $"not within {timeout}: {claim}");

    /// <exception cref="TimeoutException">The task outlasts <see cref="WaitTimeout"/>.</exception>
    internal static Task WithTimeoutAsync(this Task task) => task.WaitAsync(WaitTimeout, Clock);

    /// <inheritdoc cref="WithTimeoutAsync(Task)"/>
    internal static Task<T> WithTimeoutAsync<T>(this Task<T> task) => task.WaitAsync(WaitTimeout, Clock);

    /// <summary>Builds a batch whose records have the virtual time.</summary>
    internal static byte[] BatchOf(params string[] values) => BatchOf(new RecordBatchOptions(), values);

    internal static byte[] BatchOf(RecordBatchOptions options, params string[] values) =>
        Batches.At(Clock.GetUtcNow(), options, values);
}
