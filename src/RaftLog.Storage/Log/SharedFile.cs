using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// A reference-counted open file that readers and the writer share. Closed when the last reference is released.
/// Thread-safe.
/// </summary>
internal sealed class SharedFile(Segment segment, IDiskFile file) : IDisposable
{
    private int _references = 1;

    public Segment Segment { get; } = segment;

    public IDiskFile File { get; } = file;

    /// <summary>
    /// Adds a reference. The caller must already hold a reference, or hold the lock that protects one.
    /// </summary>
    public SharedFile Share()
    {
        Invariant.Check(Interlocked.Increment(ref _references) > 1);
        return this;
    }

    /// <summary>Releases a reference.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _references) == 0)
            File.Dispose();
    }
}
