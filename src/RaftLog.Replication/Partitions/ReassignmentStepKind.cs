namespace RaftLog.Replication.Partitions;

internal enum ReassignmentStepKind : byte
{
    /// <summary>The members match the target.</summary>
    Done,

    /// <summary>Propose a configuration change.</summary>
    Change,

    /// <summary>Wait for learners to catch up.</summary>
    CatchUp,

    /// <summary>Transfer leadership to a remaining voter.</summary>
    HandOver,
}
