using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Tests;

/// <summary>Counts what coordinators report.</summary>
internal sealed class TestGroupObserver : IGroupObserver
{
    private long _commits;

    /// <summary>Offsets accepted so far.</summary>
    internal long Commits => Interlocked.Read(ref _commits);

    public void RebalanceStarted(string groupId, GroupRebalanceReason reason)
    {
        // No test uses this event.
    }

    public void OffsetsCommitted(string groupId, int partitions) => Interlocked.Add(ref _commits, partitions);

    public void CommitFenced(string groupId, TopicPartition partition, string clientId)
    {
        // Only logged.
    }

    public void OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition)
    {
        // No test uses this event.
    }

    public void OffsetsRemoved(string groupId, int partitions)
    {
        // No test uses this event.
    }

    public void RebalanceCompleted(string groupId, int generation, int members)
    {
        // No test uses this event.
    }

    public void MemberJoined(in MemberIdentity member, int members)
    {
        // No test uses this event.
    }

    public void MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members)
    {
        // No test uses this event.
    }
}
