using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Replicas;

namespace RaftLog.Simulator.Outages;

/// <summary>
/// A group configured like the broker's metadata group: no membership reports, no witness, and no tolerance for missing
/// entries.
/// </summary>
internal sealed class MetadataGroup(World world, Invariants invariants, IReadOnlyList<Node> voters)
{
    internal const string Directory = "metadata";

    private static readonly RaftGroupId Id = RaftGroupId.ClusterMetadata;
    private readonly Member[] _members = [.. voters.Select(static node => node.Member)];
    private readonly Dictionary<Node, (StateMachineReplica Group, CommandList State)> _open = [];
    private readonly List<(int Command, Term Term)> _acknowledged = [];
    private readonly HashSet<(Node, int Incarnation, Term)> _leaderships = [];
    private readonly PayloadPool _pool = new();
    private int _commands;
    private int _lastAcknowledged;

    /// <summary>The running voters that were never wiped.</summary>
    private List<Node> Running => [.. voters.Where(static node => node.IsUp && !node.WasWiped)];

    internal void Open(Node node, ReplicationHost host)
    {
        if (!voters.Contains(node))
            return;
        var state = new CommandList();
        _open[node] = (
            host.OpenStateMachine(
                Id,
                Directory,
                _members,
                state,
                new StateMachineReplicaSettings { SegmentBytes = 1024 }
            ),
            state
        );
    }

    /// <summary>Submits the next command to every replica that acts as leader, and returns its number.</summary>
    internal int Submit()
    {
        var number = ++_commands;
        foreach (var node in Running.Where(node => _open[node].Group.Status.CanServe))
            world.At(node, 0, () => _open[node].Group.Submit(new Command(this, node, number)));
        return number;
    }

    /// <summary>Checks the group's invariants after each event on a node.</summary>
    internal void Check(Node node)
    {
        if (!node.IsUp || node.IsDying || !_open.TryGetValue(node, out var open))
            return;
        var (replica, core) = (open.Group.Replica, open.Group.Replica.Node);
        if (replica.Log.Health != ReplicaHealth.Healthy)
            throw new ViolationException(
                "NoReplicaFails",
                $"node {node.Id} metadata is {replica.Log.Health}: {node.Errors.Last}"
            );
        core.Validate();
        if (!core.IsLeader || !_leaderships.Add((node, node.Incarnation, core.Term)))
            return;
        invariants.Leaders.Elected(Id, core.Term, node);
        invariants.Grants.Elected(Id, node, core);
        if (core.ElectedBySuspects)
            world.Statistics.Sometimes("metadata leader elected by suspects");
        foreach (
            var missing in _acknowledged.FindAll(each =>
                each.Term < core.Term && !open.State.Commands.Contains(each.Command)
            )
        )
        {
            if (
                !core.ElectedBySuspects
                || Running.Exists(other => _open[other].State.Commands.Contains(missing.Command))
            )
                throw new ViolationException(
                    "LeaderHasAllCommitted",
                    $"node {node.Id} leads the metadata in term {core.Term} without command {missing.Command}"
                );
            _acknowledged.Remove(missing);
        }
    }

    /// <summary>
    /// Returns an empty string once command <paramref name="since"/> or a later one is acknowledged, and all voters
    /// have equal logs.
    /// </summary>
    internal string Difference(int since)
    {
        // With a voter gone, only a majority that has lost nothing may elect. Otherwise the cluster needs an offline
        // recovery, which is not simulated.
        var running = Running;
        if (
            running.Count < voters.Count
            && 2 * running.Count(node => !_open[node].Group.Replica.Node.IsSuspect) <= voters.Count
        )
            return "";
        if (_lastAcknowledged < since)
        {
            Submit();
            return $"the metadata group acknowledges nothing: {string.Join("; ", running.Select(Describe))}";
        }

        var first = _open[running[0]].State.Commands;
        return running.TrueForAll(node =>
            !_open[node].Group.Replica.Node.IsSuspect && _open[node].State.Commands.SequenceEqual(first)
        )
            ? ""
            : $"the metadata replicas differ: {string.Join("; ", running.Select(Describe))}";
    }

    private string Describe(Node node)
    {
        var core = _open[node].Group.Replica.Node;
        return $"node {node.Id} {core.Role} of term {core.Term} at {core.LastIndex}{(core.IsSuspect ? " suspect" : "")}{(core.IsRefilling ? " refilling" : "")}";
    }

    private sealed class Command(MetadataGroup group, Node node, int number) : ReplicatedCommand
    {
        private Term _term;

        protected internal override Payload? Decide(long nowMs)
        {
            _term = group._open[node].Group.Replica.Node.Term;
            return group._pool.Copy(BitConverter.GetBytes(number));
        }

        protected internal override void Completed(CommandOutcome outcome)
        {
            if (outcome != CommandOutcome.Committed || node.IsDying)
                return;
            group._acknowledged.Add((number, _term));
            group._lastAcknowledged = Math.Max(group._lastAcknowledged, number);
        }
    }
}
