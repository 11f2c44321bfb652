using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Lets a replica without disk space delete trimmed or evicted segments before it has written that entry, which may be
/// queued behind records that do not fit (ADR 0042). Used only on the pump.
/// </summary>
/// <remarks>
/// The leader also announces a trim that has failed to commit for an interval. That is safe because a trim covers only
/// committed records whose deletion was requested. If the trim is then lost, the replica is refilled. Without a source
/// for that, the deleted offsets are skipped.
/// </remarks>
internal sealed class TrimNotices(RaftNode node, RaftMembers members, MessageSender sender, int intervalTicks)
{
    private (Term Term, Offset Start) _announced;
    private (Term Term, Offset Start) _appendedEarlier;
    private int _ticks;

    /// <summary>The log start offset that the current leader has announced to this replica; 0 for none.</summary>
    internal Offset LogStartOffset => InCurrentTerm(_announced);

    /// <summary>True if the announced trim deletes every record that the log has, or would get next.</summary>
    internal bool Covers(PartitionLog log) => LogStartOffset >= log.EndOffset && LogStartOffset > log.FirstOffset;

    /// <summary>On a leader, announces the log start offset to the members that lack space, including itself.</summary>
    /// <param name="committed">The offset that committed trims and evictions have set.</param>
    /// <param name="appended">The offset once every trim in the log is committed.</param>
    internal void Ticked(Offset committed, Offset appended)
    {
        if (!node.IsLeader || node.SpaceLevels.Count == 0 || ++_ticks < intervalTicks)
            return;
        var start = Offset.Max(committed, InCurrentTerm(_appendedEarlier));
        (_ticks, _appendedEarlier) = (0, (node.Term, appended));
        if (start == Offset.Zero)
            return;
        foreach (ref readonly var peer in members.CopyProgress())
        {
            if (peer.LacksSpace && peer.Member.Node == node.SelfId)
                _announced = (node.Term, start);
            else if (peer.LacksSpace)
                Send(peer.Member, start);
        }
    }

    /// <summary>Handles a <see cref="RaftMessageKind.TrimNotice"/>. Returns false for any other message.</summary>
    internal bool TryHandle(in RaftMessage message)
    {
        if (message.Kind != RaftMessageKind.TrimNotice)
            return false;
        if (message.Term == node.Term && message.From == node.LeaderId && message.ToReplica == node.ReplicaUuid)
            _announced = (node.Term, Offset.Max(LogStartOffset, message.LogStartOffset));
        return true;
    }

    private Offset InCurrentTerm((Term Term, Offset Start) trim) => trim.Term == node.Term ? trim.Start : Offset.Zero;

    private void Send(Member to, Offset start) =>
        sender.Send(MessageEnvelope.Of(RaftMessageKind.TrimNotice, node, to) with { LogStartOffset = start });
}
