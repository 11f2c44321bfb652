namespace RaftLog.Client.Consuming;

/// <summary>Provides a consumer's target assignment and tracks the partitions that it owns. Thread-safe.</summary>
internal interface IMembership : IAsyncDisposable
{
    /// <summary>The target assignment. Changes are announced through the signal passed at construction.</summary>
    TargetAssignment Target { get; }

    /// <summary>The member id and epoch for commits; null while commits are not allowed.</summary>
    CommitIdentity? Identity { get; }

    /// <summary>True if the consumer is a member, and its last request to the coordinator has succeeded.</summary>
    bool IsStable { get; }

    /// <summary>Returns true if a subscribed topic did not exist when the consumer first joined its group.</summary>
    bool IsNew(string topic);

    /// <summary>Starts the membership, or resumes it after a failure.</summary>
    /// <param name="dropsFailure">True to retry after an unreported failure instead of throwing it.</param>
    /// <exception cref="RaftLogException">The membership has failed since the last call.</exception>
    void Resume(bool dropsFailure);

    /// <summary>Returns the newest target and records that the consumer is applying it.</summary>
    TargetAssignment BeginReconciliation();

    /// <summary>Records a change in the partitions that the consumer owns.</summary>
    /// <param name="reconciled">The target that the consumer applied.</param>
    /// <param name="ownedPartitions">All partitions that the consumer now owns.</param>
    void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions);
}
