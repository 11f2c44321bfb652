namespace RaftLog.Storage.Disks;

/// <summary>A disk operation failed. <see cref="Failure"/> determines the blast radius.</summary>
public sealed class DiskException(DiskFailure failure, string path, string message, Exception? inner = null)
    : IOException($"{path}: {message}", inner)
{
    /// <summary>The kind of failure.</summary>
    public DiskFailure Failure { get; } = failure;

    /// <summary>The file or folder concerned.</summary>
    public string Path { get; } = path;

    /// <summary>The message without the path.</summary>
    internal string Reason { get; } = message;

    /// <summary>True if the file is missing, inaccessible or on a failing device.</summary>
    internal bool IsFileUnusable => Failure is DiskFailure.Io or DiskFailure.Access;
}
