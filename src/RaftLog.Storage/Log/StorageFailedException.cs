namespace RaftLog.Storage.Log;

/// <summary>
/// A disk operation failed, so this log may acknowledge nothing more. A failed fsync is never retried. Blast radius:
/// the replica fails. Reopening the log verifies its files and rewrites data that the kernel may have dropped.
/// </summary>
public sealed class StorageFailedException(string path, string message, Exception? inner = null)
    : Exception($"{path}: {message}", inner)
{
    /// <summary>The log's folder, or the file concerned.</summary>
    public string Path { get; } = path;
}
