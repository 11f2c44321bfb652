namespace RaftLog.Chaos;

/// <summary>Runs blocking work outside the thread pool, which relays the links between the brokers.</summary>
internal static class DedicatedThread
{
    internal static Task Run(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    internal static Task<T> Run<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
