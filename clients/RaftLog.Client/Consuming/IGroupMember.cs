namespace RaftLog.Client.Consuming;

/// <summary>
/// The member state machine for one of Kafka's two group protocols. Builds requests but does no I/O;
/// <see cref="GroupMembership"/> sends them. Not thread-safe.
/// </summary>
internal interface IGroupMember
{
    /// <summary>The target assignment. Each change creates a new object.</summary>
    TargetAssignment Target { get; }

    /// <summary>The member id and epoch for commits; null while not a member.</summary>
    CommitIdentity? Identity { get; }

    /// <summary>The delay between a response and the next heartbeat.</summary>
    TimeSpan Interval { get; }

    /// <summary>The topics that the member needs but the client's metadata lacks.</summary>
    IReadOnlyCollection<string> MissingTopics { get; }

    /// <summary>True once the member has left permanently.</summary>
    bool HasLeft { get; }

    /// <summary>Replaces the subscribed topics. Must not be called while a request is in flight.</summary>
    void Subscribe(IReadOnlyList<string> topics);

    /// <summary>Returns the next request, or null if there is nothing to send.</summary>
    /// <param name="isDue">True if <see cref="Interval"/> has elapsed.</param>
    IWireMessage? NextRequest(bool isDue);

    /// <summary>Handles the response to the last request.</summary>
    /// <returns>The coordinator's error; null on success, or if the member handles the error itself.</returns>
    Problem? Receive(IWireMessage message);

    /// <summary>Records that the last request got no response, and may or may not have arrived.</summary>
    void OnRequestFailed();

    /// <summary>
    /// The session has timed out, so the partitions may have other owners. The caller discards the response to a
    /// request that is in flight.
    /// </summary>
    void Expire();

    /// <summary>Returns the newest target and records that the consumer is applying it.</summary>
    TargetAssignment BeginReconciliation();

    /// <summary>Records a change in the partitions that the consumer owns.</summary>
    /// <param name="reconciled">The target that the consumer applied.</param>
    /// <param name="ownedPartitions">All partitions that the consumer now owns.</param>
    void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions);

    /// <summary>Leaves the group.</summary>
    /// <param name="isPermanent">False to rejoin once the consumer has released its partitions.</param>
    void Leave(bool isPermanent);
}
