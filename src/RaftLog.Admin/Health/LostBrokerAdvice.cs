namespace RaftLog.Admin.Health;

/// <summary>
/// Chooses the next step for a permanently lost broker. It names a command only if that command can succeed.
/// </summary>
internal static class LostBrokerAdvice
{
    /// <param name="broker">The broker that is down.</param>
    /// <param name="hasController">True if the cluster can change its metadata.</param>
    /// <param name="running">The number of running brokers.</param>
    /// <param name="hosted">The partitions that have a replica on the broker.</param>
    internal static string For(
        int broker,
        bool hasController,
        int running,
        IEnumerable<(int ReplicationFactor, bool HasLeader)> hosted
    )
    {
        const string IfLost = "If it is permanently lost";
        var partitions = hosted.ToList();
        if (!hasController || partitions.Exists(static each => !each.HasLeader))
            return $"{IfLost}, and the controller or partitions stay offline, see docs/operating/lost-majority.md.";
        if (partitions.Count == 0)
            return $"It has no replicas. {IfLost}: raftlog cluster node remove {broker}";
        return partitions.Exists(each => each.ReplicationFactor > running)
            ? $"{IfLost}, start a replacement with node.id {broker} and an empty data directory; the other brokers refill it."
            : $"{IfLost}: raftlog cluster node drain {broker}";
    }
}
