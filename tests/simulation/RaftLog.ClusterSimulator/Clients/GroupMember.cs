namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A member of a group that subscribes to one topic.</summary>
internal abstract class GroupMember(KafkaClient client, string group, string topic)
{
    internal KafkaClient Client => client;

    internal string Group => group;

    internal string Topic => topic;

    internal Coordinator Coordinator => Coordinator.OfGroup(group);

    /// <summary>The member id; empty while a classic member has none.</summary>
    internal string Id { get; private protected set; } = "";

    /// <summary>The generation or the member epoch.</summary>
    internal int Generation { get; private protected set; } = -1;

    /// <summary>The values that a commit sends. A heartbeat can change them at any time.</summary>
    internal (string Id, int Generation) Identity => (Id, Generation);

    /// <summary>True once a classic member knows that it was removed.</summary>
    internal bool HasNoIdentity => Id.Length == 0;

    /// <summary>Gives up the previous assignment, and waits for the next.</summary>
    internal abstract Task<IReadOnlyList<int>> JoinAsync();

    /// <summary>Sends heartbeats until the assignment has ended.</summary>
    internal abstract Task KeepAssignmentAsync();
}
