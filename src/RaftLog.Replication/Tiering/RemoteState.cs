using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>The catalog in a partition's replicated state. Written on the pump, and readable from any thread.</summary>
internal sealed class RemoteState
{
    private volatile RemoteCatalog _catalog = RemoteCatalog.Empty;
    private (LogIndex Index, Offset Start)? _pendingEviction;
    private LogIndex _lastIndex;

    /// <summary>
    /// The last appended catalog. Reads need not wait for its commit: its objects exist, and hold committed entries.
    /// </summary>
    internal RemoteCatalog Catalog => _catalog;

    /// <summary>The size of the catalog's command; 0 if the partition never had a catalog.</summary>
    internal int CommandBytes { get; private set; }

    /// <summary>The offset below which this replica may delete the segments whose objects it can read.</summary>
    internal Offset EvictableEnd { get; private set; }

    internal bool HasPendingEviction => _catalog.LocalStart > EvictableEnd;

    /// <summary>
    /// Counts the partition's other commands, each of which may change the state that a backup holds.
    /// </summary>
    internal int OtherCommands { get; set; }

    /// <summary>
    /// Applies the catalog of the entry at <paramref name="index"/>, or of the snapshot that ends there.
    /// </summary>
    internal void Replay(LogIndex index, ReadOnlySpan<byte> command) =>
        (_catalog, CommandBytes, _lastIndex) = (RemoteCatalog.Read(command), command.Length, index);

    /// <summary>
    /// Advances <see cref="EvictableEnd"/>, given the last index that is both committed and fsynced here. A power loss
    /// must not take the catalog from a replica that has already deleted the segments.
    /// </summary>
    internal void Durable(LogIndex index)
    {
        // Wait for one particular command, because a busy partition may always have a later one that is not fsynced.
        var pending =
            _lastIndex > index && _pendingEviction is { } earlier
                ? earlier
                : (Index: _lastIndex, Start: _catalog.LocalStart);
        _pendingEviction = pending.Index <= index ? null : pending;
        if (_pendingEviction is null)
            EvictableEnd = Offset.Max(EvictableEnd, pending.Start);
    }

    internal void Clear() => (_catalog, CommandBytes, _pendingEviction) = (RemoteCatalog.Empty, 0, null);
}
