namespace RaftLog.ClusterSimulator.Clients;

/// <summary>The coordinator of a group or of a transactional id, as FindCoordinator names it.</summary>
internal readonly record struct Coordinator(sbyte KeyType, string Key)
{
    internal const short LookupVersion = 3;

    internal FindCoordinatorRequest Lookup => new() { Key = Key, KeyType = KeyType };

    internal static Coordinator OfGroup(string group) => new(0, group);

    internal static Coordinator OfTransaction(string transactionalId) => new(1, transactionalId);
}
