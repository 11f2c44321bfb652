namespace RaftLog.Storage.Node;

/// <summary>The priority of a flush.</summary>
public enum FlushPriority : byte
{
    /// <summary>Other components wait for this flush.</summary>
    Urgent,

    /// <summary>Only the log's own clients wait for this flush.</summary>
    Ordinary,

    /// <summary>No request waits for this flush, so it may use only a few of the threads.</summary>
    Background,
}
