using RaftLog.Raft;

namespace RaftLog.Simulator.Outages;

/// <summary>
/// Simulates the controller: keeps each group's target assignment and passes it to every replica, as the broker does.
/// </summary>
internal sealed class Reassignments(World world, IReadOnlyList<Node> machines, LostMembers lost)
{
    private readonly Dictionary<int, List<Node>> _targets = [];

    /// <summary>Reassigns a group to two or three replicas, whether their brokers run or not.</summary>
    internal void Begin(int group)
    {
        var replicas = Usable(group);
        for (var count = 2 + world.Random.Next(2); replicas.Count > count; )
            replicas.RemoveAt(world.Random.Next(replicas.Count));
        if (replicas.Exists(static node => !node.IsUp))
            world.Statistics.Sometimes("reassignment to a broker that is down");
        Set(group, replicas);
    }

    internal void Set(int group, List<Node> replicas)
    {
        _targets[group] = replicas;
        foreach (var node in machines)
            Send(node, group);
    }

    internal void Opened(Node node)
    {
        foreach (var group in _targets.Keys)
            Send(node, group);
    }

    internal void Forget() => _targets.Clear();

    /// <summary>
    /// Empty when the group has the voters of its target. Replicas that are lost permanently leave the target, and a
    /// wiped one gets its new uuid.
    /// </summary>
    internal string Unfinished(int group, RaftConfiguration configuration)
    {
        if (!_targets.TryGetValue(group, out var replicas))
            return "";
        replicas = replicas.FindAll(node => !IsGone(node, group));
        if (replicas.Count == 0)
            replicas = Usable(group);
        var voters = VotersOf(replicas, group);
        if (configuration.Voters.Count == voters.Count && voters.TrueForAll(configuration.IsVoter))
            return "";
        Set(group, replicas);
        return $"has {configuration}, and is being reassigned to {RaftConfiguration.Create(voters)}";
    }

    private bool IsGone(Node node, int group) => lost.IsLost(group, node.Member) && !node.IsRefillExpected[group];

    private List<Node> Usable(int group) => [.. machines.Where(node => !node.IsWitness && !IsGone(node, group))];

    private List<Member> VotersOf(List<Node> replicas, int group) =>
        [
            .. replicas
                .Concat(machines.Where(node => node.IsWitness && replicas.Count % 2 == 0 && !IsGone(node, group)))
                .Select(static node => node.Member),
        ];

    private void Send(Node node, int group) =>
        world.AtAnyIncarnation(
            node,
            0,
            () =>
            {
                if (
                    node is { IsUp: true, IsDying: false, IsWitness: false }
                    && _targets.TryGetValue(group, out var replicas)
                    && replicas.Count > 0
                )
                    node.Partitions[group].SetTarget([.. VotersOf(replicas, group)]);
            },
            counts: false
        );
}
