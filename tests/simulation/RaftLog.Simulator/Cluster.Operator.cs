using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;

namespace RaftLog.Simulator;

/// <content>
/// The operator: a group that has lost data or voters continues from one replica after an unclean election (ADR 0013).
/// </content>
public sealed partial class Cluster
{
    /// <summary>The number of terms to skip, because the lost machines may have held unobserved elections.</summary>
    private const int TermsLeftToTheLost = 1000;

    /// <summary>The survivor of each group, until it has opened that group.</summary>
    private readonly Dictionary<int, Node> _survivors = [];

    /// <summary>Groups without any readable log, which no election can recover.</summary>
    private readonly HashSet<int> _unrecoverable = [];

    /// <summary>
    /// Holds an unclean election for each group that has no leader and is not required to have one. False when there is
    /// no such group.
    /// </summary>
    private bool ElectUncleanly()
    {
        var oracle = new GroupsWithTheirDataElect(_swarm, _machines, _lost);
        var offline = Enumerable.Range(0, _groups.Count).Except(_unrecoverable).Where(IsOffline).ToList();
        if (offline.Count == 0 || !_machines.TrueForAll(static node => node.IsUp))
            return false;
        foreach (var group in offline)
        {
            if (MustElect(group))
                throw new ViolationException(nameof(GroupsWithTheirDataElect), _convergence.Leaderless(group));
            var best = _nodes
                .Where(node =>
                    node.Replicas[group] is { Log.Health: ReplicaHealth.Healthy, Store.LastIndex.Value: > 0 }
                    && !node.IsBeyondRepair(group)
                )
                .MaxBy(node => GroupsWithTheirDataElect.EndOf(node.Replicas[group]));
            _world.Statistics.Sometimes(best is null ? "no log left" : "unclean election");
            if (best is null)
                _unrecoverable.Add(group);
            else
                ChooseSurvivor(group, best);
        }

        if (_survivors.Count == 0)
            return true;
        foreach (var node in _machines)
            node.Crash(losesPower: false);
        foreach (var group in _survivors.Keys)
        {
            _reassignments.Set(group, [.. _nodes]);
            ExpectRefills(group);
        }

        foreach (var node in _machines)
            Start(node);
        return true;

        bool MustElect(int group) => oracle.Applies(group, _invariants.Committed[_groups[group]]);

        // A leader whose only copy of an entry is corrupt commits nothing more, so the operator stops it.
        bool IsOffline(int group) =>
            _clients.Leader(group) is not { } leader || (leader.IsBeyondRepair(group) && !MustElect(group));
    }

    private void ChooseSurvivor(int group, Node survivor)
    {
        var term = new Term(_machines.Max(node => node.Replicas[group].Node.Term.Value) + TermsLeftToTheLost);
        foreach (var node in _machines)
            node.LastSurvivors[group] = (survivor.Member, term);
        _survivors[group] = survivor;
    }

    /// <summary>Expects every replica except the survivor to quarantine its log at its next start.</summary>
    private void ExpectRefills(int group)
    {
        foreach (var node in _machines.Where(node => node != _survivors[group]))
        {
            _lost.Lose(node, group);
            node.ExpectRefill(group);
        }
    }

    /// <summary>
    /// Called after a node opens its groups. Where it is the survivor, marks the entries that it lacks as lost.
    /// </summary>
    private void GoOnFrom(Node node)
    {
        for (var group = 0; group < _groups.Count; group++)
        {
            if (_survivors.GetValueOrDefault(group) != node)
                continue;
            _survivors.Remove(group);
            _invariants.GoesOnFrom(node.Partitions[group].Replica, group);
        }
    }
}
