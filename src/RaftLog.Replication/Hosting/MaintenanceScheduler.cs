using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Runs the broker's periodic maintenance. A timer starts each run on an I/O thread, because it may block. Runs never
/// overlap.
/// </summary>
internal sealed class MaintenanceScheduler : IDisposable
{
    private readonly Func<Task> _maintain;
    private readonly IIoScheduler _io;
    private readonly ITimer _timer;
    private readonly IoLock _running = new();
    private int _isQueued;

    /// <param name="maintain">Blocks, and returns the work that it has only started.</param>
    /// <param name="interval">The time between two runs.</param>
    /// <param name="io">Runs the maintenance.</param>
    /// <param name="time">The clock of the timer.</param>
    internal MaintenanceScheduler(Func<Task> maintain, TimeSpan interval, IIoScheduler io, TimeProvider time)
    {
        (_maintain, _io) = (maintain, io);
        _timer = time.CreateTimer(_ => StartIfIdle(), null, interval, interval);
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Runs the maintenance now, and completes with the work that it has started.</summary>
    internal Task RunAsync()
    {
        var done = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        return TryStart(done.SetResult) ? done.Task.Unwrap() : Task.CompletedTask;
    }

    private void StartIfIdle()
    {
        if (Interlocked.Exchange(ref _isQueued, 1) == 0 && !TryStart(_ => Volatile.Write(ref _isQueued, 0)))
            Volatile.Write(ref _isQueued, 0);
    }

    private bool TryStart(Action<Task> ended) =>
        _io.TryRun(
            new DelegateIoJob(() =>
            {
                var started = Task.CompletedTask;
                try
                {
                    using (_running.EnterScope())
                        started = _maintain();
                }
                finally
                {
                    ended(started);
                }
            })
        );
}
