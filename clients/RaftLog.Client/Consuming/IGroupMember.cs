namespace RaftLog.Client.Consuming;

/// <summary>
/// A consumer's place in its group, in one of Kafka's two protocols. Decides what to tell the coordinator and never does it; <see cref="GroupMembership"/>
/// talks. Not thread-safe.
/// </summary>
internal interface IGroupMember
{
    /// <summary>What the consumer is to have. A new object for each change.</summary>
    GroupTarget Target { get; }

    /// <summary>Who commits; null while it is no member.</summary>
    MemberStamp? Stamp { get; }

    /// <summary>How long after an answer the next request is due.</summary>
    TimeSpan Interval { get; }

    /// <summary>Topics that it cannot go on without, and that the client's metadata lacks.</summary>
    IReadOnlyCollection<string> MissingTopics { get; }

    /// <summary>True once it has left for good.</summary>
    bool HasLeft { get; }

    /// <summary>Replaces the subscribed topics. Not while a request is in flight.</summary>
    void Subscribe(IReadOnlyList<string> topics);

    /// <summary>The next request; null while there is nothing to say.</summary>
    /// <param name="isDue">True when <see cref="Interval"/> is over.</param>
    IWireMessage? Next(bool isDue);

    /// <summary>Takes the answer to the last request.</summary>
    /// <returns>Why the coordinator refused; null when it did not, or when the member knows what to do about it.</returns>
    Problem? Receive(IWireMessage answer);

    /// <summary>The last request got no answer: whether it arrived is unknown.</summary>
    void Miss();

    /// <summary>The session has timed out, so the partitions may have other owners. The caller discards the response to a request that is in flight.</summary>
    void Expire();

    /// <summary>The consumer goes for the newest target now.</summary>
    GroupTarget Pursue();

    /// <summary>The consumer has changed what it has.</summary>
    /// <param name="reached">The target that it went by.</param>
    /// <param name="held">All that it has now.</param>
    void Hold(GroupTarget reached, IReadOnlyCollection<GroupPartition> held);

    /// <summary>Leaves the group.</summary>
    /// <param name="isForGood">False for a member that comes back when its consumer has let go of what it has.</param>
    void Leave(bool isForGood);
}
