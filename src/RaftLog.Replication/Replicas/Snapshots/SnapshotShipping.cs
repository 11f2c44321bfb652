using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Snapshots;

/// <summary>
/// Sends the snapshot at the log's start to a follower whose next entry has been trimmed (Raft §7). Snapshots are read
/// on I/O threads, which post their results. Used only on the pump.
/// </summary>
internal sealed class SnapshotShipping(
    RaftNode node,
    ReplicatedLog log,
    ReplicaPump pump,
    SnapshotBudget budget,
    IIoScheduler io,
    RaftConfiguration initialConfiguration
)
{
    private readonly PartitionLog _log = log.Store;
    private readonly List<NodeId> _unavailable = [];
    private SnapshotDescriptor? _outgoing;
    private byte[] _outgoingBytes = [];
    private bool _isReading;
    private long _idleTicks;

    /// <summary>True if no snapshot is cached or being read.</summary>
    internal bool MayQuiesce => _outgoingBytes.Length == 0 && !_isReading;

    /// <summary>
    /// Reads the snapshot the log starts from, so that the core can send it. The snapshot was durable and committed
    /// before the entries that it replaces were trimmed.
    /// </summary>
    internal void Read()
    {
        if (_isReading || SnapshotBoundary() is not { } firstIndex)
            return;
        _isReading = io.TryRun(new DelegateIoJob(() => Read(firstIndex)));
    }

    /// <summary>Finds the bytes for an InstallSnapshot message. Returns false if the message must be dropped.</summary>
    internal bool TryGetChunk(in RaftMessage message, out ReadOnlySpan<byte> chunk)
    {
        chunk = default;
        if (message.Snapshot is not { } snapshot)
            return false;
        if (_outgoing is null || _outgoing.LastIndex < snapshot.LastIndex || _outgoingBytes.Length == 0)
        {
            // The snapshot is not in memory: it came from an earlier leader, or was released. Load it; the core resends
            // the chunk after a timeout.
            Read();
            return false;
        }

        if (snapshot != _outgoing)
        {
            _unavailable.Add(message.To);
            return false;
        }

        _idleTicks = 0;
        chunk = _outgoingBytes.AsSpan(checked((int)message.SnapshotOffset), message.SnapshotLength);
        return true;
    }

    /// <summary>
    /// Reports to the core the followers whose snapshot no longer exists. Called after the Ready has been advanced.
    /// </summary>
    internal void ReportUnavailable()
    {
        foreach (var follower in _unavailable)
            node.SnapshotUnavailable(follower);
        _unavailable.Clear();
    }

    /// <summary>Releases the cached snapshot after two idle election timeouts.</summary>
    internal void Ticked(int electionTimeoutTicks)
    {
        if (++_idleTicks > 2 * electionTimeoutTicks)
            Drop();
    }

    /// <summary>Releases the cached snapshot. It is reloaded on demand.</summary>
    internal void Drop()
    {
        if (_outgoingBytes.Length == 0)
            return;
        budget.Return(_outgoingBytes.Length);
        _outgoingBytes = [];
    }

    /// <summary>
    /// Selects the oldest snapshot, so that the whole retained log is sent as entries. With a later snapshot the
    /// follower would lack retained records, which consumers would lose if that follower became leader (ADR 0007).
    /// </summary>
    private LogIndex? SnapshotBoundary()
    {
        var firstIndex = _log.FirstIndex;
        return firstIndex > new LogIndex(1) ? firstIndex : null;
    }

    private void Read(LogIndex firstIndex)
    {
        try
        {
            var snapshot = _log.ReadSnapshot(firstIndex);
            pump.Post(() =>
            {
                Loaded(snapshot);
                if (snapshot is null)
                    Lost(firstIndex);
            });
        }
        catch (StorageFailedException)
        {
            // The core requests the snapshot again at the next tick.
            pump.Post(() => Loaded(null));
        }
    }

    /// <summary>
    /// Reports a missing snapshot at the log's start as corruption, because this leader could never catch up a follower
    /// that needs it. Another voter can then lead and refill this replica. A sole voter keeps its log.
    /// </summary>
    private void Lost(LogIndex firstIndex)
    {
        // If the log has been trimmed in the meantime, the trim deleted the snapshot, so there is no corruption.
        if (firstIndex != _log.FirstIndex || node.Configuration.Voters.Count == 1)
            return;
        log.ReportCorruption(
            new LogCorruption(
                CorruptionKind.BadSnapshot,
                _log.Directory,
                0,
                firstIndex,
                "the snapshot the log starts from is missing or unreadable"
            )
        );
    }

    private void Loaded(LogSnapshot? snapshot)
    {
        _isReading = false;
        Drop();
        if (snapshot is null || snapshot.LastIndex > log.CommitIndex || snapshot.LastIndex < _log.FirstIndex - 1)
            return;
        if (snapshot.LastTerm != _log.TermAt(snapshot.LastIndex))
            return;
        var bytes = snapshot.Encode(_log.Group);

        // If the budget is exhausted, the core requests the snapshot again at the next tick.
        if (!budget.TryTake(bytes.Length))
            return;
        _outgoingBytes = bytes;
        _idleTicks = 0;
        if (_outgoing?.LastIndex == snapshot.LastIndex)
            return;
        _outgoing = new SnapshotDescriptor(
            snapshot.LastIndex,
            snapshot.LastTerm,
            snapshot.EndOffset,
            ConfigurationOf(snapshot),
            _outgoingBytes.Length
        );
        node.SnapshotTaken(_outgoing);
    }

    private RaftConfiguration ConfigurationOf(LogSnapshot snapshot)
    {
        if (snapshot.Configurations.Count == 0)
            return initialConfiguration;
        return
            RaftConfiguration.TryRead(snapshot.Configurations[^1].Bytes.Span, out var configuration)
            && configuration is not null
            ? configuration
            : throw new InvalidDataException(
                $"The configuration of the snapshot at {snapshot.LastIndex} cannot be read by this version of RaftLog."
            );
    }
}
