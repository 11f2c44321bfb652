using RaftLog.Simulator.Outages;

namespace RaftLog.Simulator;

/// <content>
/// The second, short run of a seed. A small cluster with a metadata group is reassigned under transient faults. Then disk faults strike any number of
/// its machines at once, whether a majority survives or not.
/// </content>
public sealed partial class Cluster
{
    private const long EventsBeforeOutage = 700;

    private bool _hasRolledBack;
    private bool _hasLostMetadata;

    private void RunOutage()
    {
        SubmitMetadata();
        Break(EventsBeforeOutage / 2);
        _nodes[_world.Random.Next(_nodes.Count)].BackUp();
        RunUntil(BreakMaxMs, () => _world.Statistics.Events >= EventsBeforeOutage);
        StrikeDisks();

        // The second strike finds replicas that are partly refilled.
        if (_world.Random.Chance(0.5))
        {
            RunUntil(500 + _world.Random.Next(4000), static () => false);
            StrikeDisks();
        }

        Recover();
    }

    private void SubmitMetadata()
    {
        if (_network.IsHealed) return;
        _metadata!.Submit(); // an outage run has the group
        _world.At(World.Ms(1 + _world.Random.Next(600)), SubmitMetadata, counts: false);
    }

    private void StrikeDisks()
    {
        var restoresAll = _world.Random.Chance(0.2);
        if (restoresAll) _world.Statistics.Sometimes("all brokers restored from copies");
        foreach (var node in _machines)
        {
            var choice = restoresAll ? 0 : _world.Random.Next(20);
            if (choice >= 14 || !node.IsUp || Enumerable.Range(0, _groups.Count).Any(group => _lost.IsLost(group, node.Member))) continue;
            var folders = choice is >= 4 and < 11 ? FoldersToLose(node) : [];
            _world.Note("outage", node.Id, choice, folders.Count, 0);
            _lost.Remember(node);
            if (restoresAll) node.Stop();
            else node.Crash(losesPower: false);
            StartLater(node, 1000);
            if (choice < 4) node.MoveToCopy();
            else if (choice < 11) node.LoseFolders(folders);
            else if (choice < 13) RollBackOnce(node);
            else if (!_machines.Exists(static machine => machine.WasWiped)) Wipe(node);
        }
    }

    /// <summary>The metadata group loses one folder at most: a refilling majority of it needs an offline recovery (ADR 0028).</summary>
    private List<string> FoldersToLose(Node node)
    {
        if (node.IsWitness) return [];
        var folders = Enumerable.Range(0, _groups.Count).Where(group => node.HasDirectory(group) && node.IsLogOnRecord(group)).Select(node.DirectoryOf).ToList();
        if (_hasLostMetadata || !node.IsLogOnRecord(RaftGroupId.ClusterMetadata)) return folders;
        _hasLostMetadata = true;
        return [.. folders, MetadataGroup.Directory];
    }

    /// <summary>If several disks went back, no voter might remember a term, and the term would get a second leader.</summary>
    private void RollBackOnce(Node node)
    {
        if (_hasRolledBack || !node.HasBackup) return;
        _hasRolledBack = true;
        _world.Note(nameof(FaultKind.RolledBack), node.Id, 0, 0, 0);
        node.RollBack();
    }

    private void Wipe(Node node)
    {
        _lost.Lose(node);
        node.Wipe();
    }
}
