using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>Receives group events for metrics and logs. Must not call back into the state machine.</summary>
public interface IGroupObserver
{
    /// <summary>A group began to rebalance.</summary>
    void RebalanceStarted(string groupId, GroupRebalanceReason reason);

    /// <summary>All members of a generation or group epoch have their assignments. The group may be empty.</summary>
    void RebalanceCompleted(string groupId, int generation, int members);

    /// <summary>A new member joined, or a static member rejoined after a restart.</summary>
    /// <param name="members">The new member count.</param>
    void MemberJoined(in MemberIdentity member, int members);

    /// <summary>A member left or was removed.</summary>
    /// <param name="members">The remaining member count.</param>
    void MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members);

    /// <summary>Offsets were accepted from a client.</summary>
    void OffsetsCommitted(string groupId, int partitions);

    /// <summary>A restore or an unclean election has changed a group's position.</summary>
    void OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition);

    /// <summary>A commit was rejected, because its position may be from before the move.</summary>
    void CommitFenced(string groupId, TopicPartition partition, string clientId);

    /// <summary>Offsets expired or were deleted.</summary>
    void OffsetsRemoved(string groupId, int partitions);
}
