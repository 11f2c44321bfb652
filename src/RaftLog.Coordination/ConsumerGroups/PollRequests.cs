namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The requests that a rejoined member sends when its application polls again (ADR 0044). Either can also come during a
/// batch: a fetch from a call for the committed offsets, and an acknowledgement from Java's client before 4.3.
/// </summary>
[Flags]
internal enum PollRequests
{
    None = 0,
    FetchedOffsets = 1,
    AcknowledgedAssignment = 2,
    All = FetchedOffsets | AcknowledgedAssignment,
}
