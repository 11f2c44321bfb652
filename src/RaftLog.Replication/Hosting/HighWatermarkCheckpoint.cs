using RaftLog.Primitives;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Stores the high watermarks of the partitions. Raft relearns them from a leader, but an unclean election has
/// none, and must know which part of a restarted survivor's log is committed (ADR 0013). Methods block.
/// </summary>
internal sealed class HighWatermarkCheckpoint(ReplicaRegistry registry, ReplicaStorage storage, TimeProvider time)
{
    /// <summary>Bounds the records that groups repeat after an election of a replica that had crashed.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly IoLock _lock = new();
    private readonly Dictionary<RaftGroupId, StoredHighWatermark> _rows = HighWatermarkFile.Load(
        storage.Directory.Disk
    );
    private long _lastRun = time.GetTimestamp();
    private bool _isDirty;

    /// <summary>Returns an offset below which the records of a local log are committed.</summary>
    /// <param name="id">The partition.</param>
    /// <param name="lastTerm">The log's last term, which shows on which side of an unclean election it is.</param>
    internal Offset Find(RaftGroupId id, Term lastTerm)
    {
        using (_lock.EnterScope())
            return _rows.TryGetValue(id, out var row) && IsSameHistory(row.Term, lastTerm) ? row.Offset : Offset.Zero;
    }

    internal void WriteIfDue()
    {
        if (time.GetElapsedTime(_lastRun) >= Interval && !registry.IsStopped)
            Write();
    }

    internal void Write()
    {
        using (_lock.EnterScope())
        {
            _lastRun = time.GetTimestamp();

            // A refilling replica keeps the row of its quarantined log. A reopened one starts at its log's start.
            foreach (var partition in registry.Partitions.Where(static each => !each.IsRefilling))
            {
                var (status, row) = (partition.Status, _rows.GetValueOrDefault(partition.Id));
                if (
                    status.HighWatermark > row.Offset
                    || (!IsSameHistory(row.Term, status.LeaderEpoch) && status.HighWatermark > Offset.Zero)
                )
                    (_rows[partition.Id], _isDirty) = (new(status.LeaderEpoch, status.HighWatermark), true);
            }

            if (!_isDirty)
                return;
            foreach (var id in _rows.Keys.Where(id => !storage.Journal.TryGet(id, out _)))
                _rows.Remove(id);
            _isDirty = !HighWatermarkFile.TrySave(storage.Directory.Disk, _rows);
        }
    }

    private static bool IsSameHistory(Term a, Term b) => !a.IsInOtherHistoryThan(b) && !b.IsInOtherHistoryThan(a);
}
