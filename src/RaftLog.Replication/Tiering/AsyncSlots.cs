using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Replication.Tiering;

/// <summary>Limits the concurrency of asynchronous work, in arrival order. Thread-safe.</summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The semaphore has no wait handle, and work may outlive its owner."
)]
public sealed class AsyncSlots(int count)
{
    private readonly SemaphoreSlim _free = new(count);

    internal bool HasFree => _free.CurrentCount > 0;

    /// <summary>Waits for a slot, which the caller disposes.</summary>
    public async Task<IDisposable> TakeAsync()
    {
        await _free.WaitAsync();
        return new Slot(_free);
    }

    private sealed class Slot(SemaphoreSlim free) : IDisposable
    {
        public void Dispose() => free.Release();
    }
}
