using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tiering;

/// <summary>Lets asynchronous code wait for blocking disk work.</summary>
internal static class IoSchedulerExtensions
{
    /// <summary>Runs work on an I/O thread. The caller does not continue on that thread.</summary>
    /// <exception cref="StorageFailedException">The I/O queue is full, or the broker is stopping.</exception>
    internal static Task RunAsync(this IIoScheduler io, string path, Action work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return io.TryRun(new DelegateIoJob(Run))
            ? done.Task
            : throw new StorageFailedException(path, "the I/O queue is full");

        void Run()
        {
            try
            {
                work();
                done.SetResult();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        }
    }
}
