namespace RaftLog.Simulator;

/// <content>
/// A final phase: all machines but one fail at once, and an unclean election recovers every group from the survivor
/// (ADR 0013). Then the other machines return with their old disks.
/// </content>
public sealed partial class Cluster
{
    /// <summary>Machines that must stay down.</summary>
    private readonly HashSet<Node> _away = [];

    private void LoseMajority()
    {
        if (
            Witness is not null
            || _swarm.Forms
            || _swarm.MemoryGroups.Contains(true)
            || _nodes.Find(_convergence.CanGoOn) is not { } survivor
        )
            return;

        // Writes acknowledged while the survivor is paused will be lost with the other machines.
        survivor.Pause(World.Ms(4 * ElectionTimeoutMs));
        ProduceFor(3 * ElectionTimeoutMs);
        if (!_nodes.TrueForAll(static node => node.IsUp))
            return;
        _world.Statistics.Sometimes("majority lost permanently");
        _reassignments.Forget();
        for (var group = 0; group < _groups.Count; group++)
            ChooseSurvivor(group, survivor);
        foreach (var node in _nodes)
            node.Crash(losesPower: false);
        for (var group = 0; group < _groups.Count; group++)
            ExpectRefills(group);
        _away.UnionWith(_nodes.Where(node => node != survivor));
        survivor.CrashAtChange(_world.Random.Next(60));
        Start(survivor);
        if (
            !RunUntil(20 * ElectionTimeoutMs, () =>
                _groups.Select((_, group) => _clients.Leader(group)).All(leader => leader == survivor)
            )
        )
            throw new ViolationException(
                "SurvivorsLead",
                string.Join("; ", _groups.Select((_, group) => _convergence.Describe(survivor, group)))
            );
        TakeBack();
    }

    /// <summary>
    /// Restarts the other machines, and checks that they rejoin and end up with the survivor's records.
    /// </summary>
    private void TakeBack()
    {
        foreach (var node in _away)
            StartLater(node, 2000);
        _away.Clear();
        var acknowledged = _groups.Select((_, group) => _clients.AcknowledgementsOf(group)).ToArray();
        var problem = "";
        if (RunUntil(80 * ElectionTimeoutMs, () =>
            {
                problem = _groups
                    .Select((_, group) => Missing(group))
                    .FirstOrDefault(static missing => missing.Length > 0)
                    ?? _convergence.Difference(acknowledged);
                if (problem.Length > 0)
                    _clients.ProduceUntilAcknowledged(acknowledged);
                return problem.Length == 0;
            }))
            return;
        throw new ViolationException("LostMachinesReturn", problem);
    }

    /// <summary>
    /// Makes the leader add the missing replicas, as the controller would. Returns an empty string if none is missing.
    /// </summary>
    private string Missing(int group)
    {
        if (_clients.Leader(group) is not { } leader)
            return $"{_groups[group]} has no leader";
        var configuration = leader.Partitions[group].Replica.Node.Configuration;
        if (configuration.IsJoint || configuration.Voters.Count < _nodes.Count)
        {
            _world.AtAnyIncarnation(leader, 0, () =>
            {
                if (leader.IsUp && !leader.IsDying)
                    leader.Partitions[group].SetTarget([.. _nodes.Select(static node => node.Member)]);
            });
            return $"{_groups[group]} has {configuration}";
        }

        return _nodes.Find(node => _lost.IsLost(group, node.Member)) is { } filled
            ? $"{_groups[group]} is not whole on node {filled.Id}"
            : "";
    }

    private void ProduceFor(int milliseconds)
    {
        var acknowledged = _groups.Select((_, group) => _clients.AcknowledgementsOf(group)).ToArray();
        RunUntil(milliseconds, () =>
        {
            _clients.ProduceUntilAcknowledged(acknowledged);
            return false;
        });
    }
}
