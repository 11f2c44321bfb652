namespace RaftLog.Storage.Disks;

/// <summary>
/// Receives I/O timings from a <see cref="MeasuredDisk"/>, for metrics. Called on the thread that did the I/O; must not
/// block or throw.
/// </summary>
public interface IDiskObserver
{
    /// <summary>Bytes were handed to the operating system.</summary>
    /// <param name="duration">The duration of the write.</param>
    void OnWritten(string path, TimeSpan duration);

    /// <summary>A file's data was made durable.</summary>
    /// <param name="duration">The duration of the fsync.</param>
    void OnSynced(string path, TimeSpan duration);
}
