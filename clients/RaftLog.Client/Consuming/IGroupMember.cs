namespace RaftLog.Client.Consuming;

/// <summary>
/// The member state machine for one of Kafka's two group protocols. Builds requests but does no I/O; <see cref="GroupMembership"/> sends them. Not
/// thread-safe.
/// </summary>
internal interface IGroupMember
{
    /// <summary>The target assignment. Each change creates a new object.</summary>
    GroupTarget Target { get; }

    /// <summary>The member id and epoch for commits; null while not a member.</summary>
    CommitIdentity? Stamp { get; }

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
    IWireMessage? Next(bool isDue);

    /// <summary>Handles the response to the last request.</summary>
    /// <returns>The coordinator's error; null on success, or if the member handles the error itself.</returns>
    Problem? Receive(IWireMessage answer);

    /// <summary>Records that the last request got no response, and may or may not have arrived.</summary>
    void Miss();

    /// <summary>The session has timed out, so the partitions may have other owners. The caller discards the response to a request that is in flight.</summary>
    void Expire();

    /// <summary>Returns the newest target and records that the consumer is applying it.</summary>
    GroupTarget Pursue();

    /// <summary>Records a change in the partitions that the consumer owns.</summary>
    /// <param name="reached">The target that the consumer applied.</param>
    /// <param name="held">All partitions that the consumer now owns.</param>
    void Hold(GroupTarget reached, IReadOnlyCollection<GroupPartition> held);

    /// <summary>Leaves the group.</summary>
    /// <param name="isForGood">False to rejoin once the consumer has released its partitions.</param>
    void Leave(bool isForGood);
}
