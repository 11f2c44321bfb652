using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Creates a node's log folders durably. One fsync of the root covers all folders created before it began, so a topic
/// with a thousand partitions needs only a few fsyncs. Thread-safe.
/// </summary>
public sealed class LogFolderCreator(IDisk disk)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _prepared = [];

    // Held during the fsync of the root. A waiting thread usually finds that this fsync also covered its folder.
    private readonly IoLock _syncGate = new();
    private long _lastMade;
    private long _lastDurable;

    /// <summary>
    /// Creates a new log's folder before its first append, so that one fsync can cover many folders. Blocks.
    /// </summary>
    /// <exception cref="DiskException">An I/O error. <see cref="Create"/> retries.</exception>
    public void Prepare(string directory)
    {
        disk.CreateDirectory(directory);
        lock (_gate)
            _prepared[directory] = ++_lastMade;
    }

    /// <summary>Call before renaming or deleting a folder, so that it is recreated before the next write.</summary>
    public void Forget(string directory)
    {
        lock (_gate)
            _prepared.Remove(directory);
    }

    /// <summary>
    /// Creates a folder and syncs its ancestors, because an unsynced directory entry can be lost in a crash. Blocks.
    /// </summary>
    /// <exception cref="DiskException">An I/O error.</exception>
    internal void Create(string directory)
    {
        var made = Make(directory);
        for (var at = DiskPath.DirectoryOf(directory); at.Length > 0; at = DiskPath.DirectoryOf(at))
            disk.SyncDirectory(at);
        using (_syncGate.EnterScope())
        {
            if (made <= _lastDurable)
                return;
            long last;
            lock (_gate)
                last = _lastMade;
            disk.SyncDirectory("");
            _lastDurable = last;
        }
    }

    private long Make(string directory)
    {
        lock (_gate)
        {
            if (_prepared.Remove(directory, out var made))
                return made;
        }

        disk.CreateDirectory(directory);
        lock (_gate)
            return ++_lastMade;
    }
}
