using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Sends the snapshot at the log's start to a follower whose next entry has been trimmed (Raft §7). Snapshots are read
/// on I/O threads, which post their results. Used only on the pump.
/// </summary>
internal sealed class SnapshotShipping(
    RaftReplica replica,
    ReplicationServices services,
    IEntrySource entries,
    RaftConfiguration initialConfiguration
)
{
    private readonly RaftNode _node = replica.Node;
    private readonly PartitionLog _log = replica.Store;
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
        _isReading = services.Io.TryRun(new DelegateIoJob(() => replica.Post(Read(firstIndex))));
    }

    /// <summary>Attaches the chunk's bytes to the core's message and sends it.</summary>
    internal void SendChunk(in RaftMessage message)
    {
        if (message.Snapshot is not { } snapshot)
            return;
        if (_outgoing is null || _outgoing.LastIndex < snapshot.LastIndex || _outgoingBytes.Length == 0)
        {
            // The snapshot is not in memory: it came from an earlier leader, or was released. Load it; the core resends
            // the chunk after a timeout.
            Read();
            return;
        }

        if (snapshot != _outgoing)
        {
            _unavailable.Add(message.To);
            return;
        }

        _idleTicks = 0;
        var chunk = services.Payloads.Copy(
            _outgoingBytes.AsSpan(checked((int)message.SnapshotOffset), message.SnapshotLength)
        );
        services.Transport.Send(replica.Id, message with { Chunk = chunk }, entries);
        chunk.Release();
        if (message.SnapshotDone)
            services.Observer?.SnapshotSent();
    }

    /// <summary>
    /// Reports to the core the followers whose snapshot no longer exists. Called after the Ready has been advanced.
    /// </summary>
    internal void ReportUnavailable()
    {
        foreach (var node in _unavailable)
            _node.SnapshotUnavailable(node);
        _unavailable.Clear();
    }

    /// <summary>Releases the cached snapshot after two idle election timeouts.</summary>
    internal void Ticked()
    {
        if (++_idleTicks > 2 * replica.Settings.Raft.ElectionTimeoutTicks)
            Drop();
    }

    /// <summary>Releases the cached snapshot. It is reloaded on demand.</summary>
    internal void Drop()
    {
        if (_outgoingBytes.Length == 0)
            return;
        services.OutgoingSnapshots.Return(_outgoingBytes.Length);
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

    private ReadOperation Read(LogIndex firstIndex)
    {
        try
        {
            var snapshot = _log.ReadSnapshot(firstIndex);
            return new ReadOperation(this, snapshot, lostAt: snapshot is null ? firstIndex : null);
        }
        catch (StorageFailedException)
        {
            // The core requests the snapshot again at the next tick.
            return new ReadOperation(this, snapshot: null, lostAt: null);
        }
    }

    /// <summary>
    /// Reports a missing snapshot at the log's start as corruption, because this leader could never catch up a follower
    /// that needs it. Another voter can then lead and refill this replica. A sole voter keeps its log.
    /// </summary>
    private void Lost(LogIndex firstIndex)
    {
        // If the log has been trimmed in the meantime, the trim deleted the snapshot, so there is no corruption.
        if (firstIndex != _log.FirstIndex || _node.Configuration.Voters.Count == 1)
            return;
        replica.ReportCorruption(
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
        if (snapshot is null || snapshot.LastIndex > replica.CommitIndex || snapshot.LastIndex < _log.FirstIndex - 1)
            return;
        if (snapshot.LastTerm != _log.TermAt(snapshot.LastIndex))
            return;
        var bytes = snapshot.Encode(replica.Id);

        // If the budget is exhausted, the core requests the snapshot again at the next tick.
        if (!services.OutgoingSnapshots.TryTake(bytes.Length))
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
        _node.SnapshotTaken(_outgoing);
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

    /// <param name="shipping">The requester.</param>
    /// <param name="snapshot">The snapshot; null if the read failed.</param>
    /// <param name="lostAt">The log's first index, if its snapshot is missing or corrupt.</param>
    private sealed class ReadOperation(SnapshotShipping shipping, LogSnapshot? snapshot, LogIndex? lostAt)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            shipping.Loaded(snapshot);
            if (lostAt is { } firstIndex)
                shipping.Lost(firstIndex);
        }

        internal override void Abandon(RaftReplica replica) { }
    }
}
