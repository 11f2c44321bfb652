using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Repair;

/// <summary>
/// Handles a log that starts after its partition's log start offset, because its oldest segment files were deleted. Recovery cannot tell that from a
/// trim. The log counts as corrupt only if another replica has the entry before it, or every refill would be followed by another. For the pump only.
/// </summary>
/// <remarks>A follower asks only its leader, which would refill it. A leader asks all replicas, and hands over if one has more.</remarks>
internal sealed class MissingSegments(RaftReplica replica, ReplicationServices services)
{
    /// <summary>The sequence of these requests. Those of <see cref="EntryFetcher"/> start at 1.</summary>
    internal const long Sequence = 0;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly PartitionLog _log = replica.Store;
    private Offset _logStartOffset;
    private ITimer? _retry;
    private bool _isReported;

    /// <summary>True when no trim in the log accounts for its first offset, as of the last commit.</summary>
    internal bool StartsLate => _logStartOffset < _log.FirstOffset;

    /// <summary>The term must have a commit: a follower that was filled from a snapshot may not have received the trim before that.</summary>
    private bool AreMissing => StartsLate && replica.Health < PartitionHealth.Failed
        && replica.CommitIndex >= _log.FirstIndex - 1 && _log.TermAt(replica.CommitIndex) == replica.Node.Term;

    /// <summary>After each commit. While segments are missing it keeps asking, because a replica that has them may return or become leader.</summary>
    /// <param name="logStartOffset">Includes uncommitted trims: after a restart, the commit index may lie before a trim that has already deleted segments.</param>
    internal void Check(Offset logStartOffset)
    {
        _logStartOffset = logStartOffset;
        if (_retry is not null || replica.Care.Damage?.Kind == DamageKind.MissingStart || !AreMissing) return;
        var node = replica.Node;
        if (node.IsLeader && !_isReported)
        {
            _isReported = true;
            Log.OldestSegmentsMissing(services.Logger, replica.Name, _log.FirstOffset, logStartOffset);
        }

        var request = new RepairRequest(_log.FirstIndex - 1, _log.FirstIndex - 1, Anchor: null, CleanedEnd: Offset.Zero);
        foreach (var member in node.Configuration.AllMembers())
        {
            if (member.IsWitness || member.Node == node.SelfId) continue;
            if (node.IsLeader || member.Node == node.LeaderId) replica.Send(request.ToMessage(node, member, Sequence));
        }

        _retry = services.Time.CreateTimer(_ => replica.Post(new RepairOperation(Retry)), null, RetryInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Takes the response to one of these requests. Its chunk is borrowed for the call.</summary>
    internal void OnResponse(in RaftMessage message)
    {
        // With SnapshotDone the entry comes from a quarantined log, which a refill does not read.
        if (_retry is null || message is not { SnapshotDone: false, Chunk: { } chunk } || !AreMissing) return;
        if (EntryBlock.TryDecode(chunk.Span) is not { } block || block.Entries[0].Entry.Index >= _log.FirstIndex) return;
        replica.Care.Found(new LogDamage(DamageKind.MissingStart, _log.Directory, 0, _log.FirstIndex, "the oldest segment files are missing")
        {
            Offset = _logStartOffset,
            EndOffset = _log.FirstOffset,
        });
    }

    /// <summary>A stopped replica does not get here, which ends the retries.</summary>
    private void Retry()
    {
        _retry?.Dispose();
        _retry = null;
        Check(_logStartOffset);
    }
}
