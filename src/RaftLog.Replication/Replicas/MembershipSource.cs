namespace RaftLog.Replication.Replicas;

/// <summary>The origin of <see cref="ReportedMembers"/>, which decides what they prove.</summary>
internal enum MembershipSource
{
    /// <summary>
    /// Cluster metadata that has every report from before this broker's start. If it lists no other member, no other
    /// voter exists, because a sole voter promotes only learners that the metadata lists.
    /// </summary>
    CurrentMetadata,

    /// <summary>The metadata of a broker that has not reached the controller since its start.</summary>
    StaleMetadata,

    /// <summary>The replica itself, before it was reopened in this process. It knew its membership exactly.</summary>
    RunningReplica,
}
