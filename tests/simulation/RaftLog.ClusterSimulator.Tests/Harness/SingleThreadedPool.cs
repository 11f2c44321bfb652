// Two simulations at once would each wait for the other to leave the thread pool idle.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>Limits the thread pool to one thread before the first simulation (ADR 0047).</summary>
/// <remarks>
/// The project file cannot set the limit. With <c>--hangdump</c>, this program also runs as the supervisor of the test
/// process. The supervisor blocks one pool thread until another has received the test process's id.
/// </remarks>
internal static class SingleThreadedPool
{
    private static readonly Lazy<Task> Limiting = new(static () => Task.Run(LimitAsync));

    internal static Task Ready => Limiting.Value;

    private static async Task LimitAsync()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
            throw new InvalidOperationException("The runtime rejects a thread pool limit of one thread.");

        // A thread checks the limit after each work item, so each surplus thread can still run one.
        for (var threads = ThreadPool.ThreadCount; threads >= 0; threads--)
            await Task.Yield();
    }
}
