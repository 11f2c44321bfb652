namespace RaftLog.Storage.Node;

/// <summary>The reason that a data directory cannot be used.</summary>
public enum DataDirectoryProblem
{
    /// <summary>Another process, or another broker in this process, has the directory open.</summary>
    InUse,

    /// <summary>The directory cannot be created, read or written.</summary>
    NotWritable,

    /// <summary>The directory belongs to another node.</summary>
    WrongNode,

    /// <summary>The directory belongs to another cluster.</summary>
    ForeignCluster,

    /// <summary>The directory has a newer format than this version supports.</summary>
    NewerFormat,

    /// <summary><c>meta.json</c>, or a file that it requires, is corrupt.</summary>
    Corrupt,

    /// <summary>The directory has data but no <c>meta.json</c> to identify its owner.</summary>
    IdentityMissing,
}

/// <summary>
/// The data directory is unusable, so the broker does not start. The message names the problem, the location and the
/// fix.
/// </summary>
public sealed class DataDirectoryException(DataDirectoryProblem problem, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>The kind of problem.</summary>
    public DataDirectoryProblem Problem { get; } = problem;
}
