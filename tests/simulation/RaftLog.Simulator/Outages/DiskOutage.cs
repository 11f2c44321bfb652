namespace RaftLog.Simulator.Outages;

/// <summary>Injects disk faults on any number of machines at once.</summary>
internal sealed class DiskOutage(
    World world,
    List<Node> machines,
    LostMembers lost,
    int groups,
    Action<Node> startLater
)
{
    private bool _hasRolledBack;
    private bool _hasLostMetadata;

    internal void Strike()
    {
        var restoresAll = world.Random.Chance(0.2);
        if (restoresAll)
            world.Statistics.Sometimes("all brokers restored from copies");
        foreach (var node in machines)
        {
            var choice = restoresAll ? 0 : world.Random.Next(20);
            if (choice >= 14 || !node.IsUp || Enumerable.Range(0, groups).Any(group => lost.IsLost(group, node.Member)))
                continue;
            var folders = choice is >= 4 and < 11 ? FoldersToLose(node) : [];
            world.Note("outage", node.Id, choice, folders.Count, 0);
            lost.Remember(node);
            if (restoresAll)
                node.Stop();
            else
                node.Crash(losesPower: false);
            startLater(node);
            if (choice < 4)
                node.MoveToCopy();
            else if (choice < 11)
                node.LoseFolders(folders);
            else if (choice < 13)
                RollBackOnce(node);
            else if (!machines.Exists(static machine => machine.WasWiped))
                Wipe(node);
        }
    }

    /// <summary>
    /// The metadata group loses one folder at most: a refilling majority of it needs an offline recovery (ADR 0028).
    /// </summary>
    private List<string> FoldersToLose(Node node)
    {
        if (node.IsWitness)
            return [];
        var folders = Enumerable
            .Range(0, groups)
            .Where(group => node.HasDirectory(group) && node.IsLogOnRecord(group))
            .Select(node.DirectoryOf)
            .ToList();
        if (_hasLostMetadata || !node.IsLogOnRecord(RaftGroupId.ClusterMetadata))
            return folders;
        _hasLostMetadata = true;
        return [.. folders, MetadataGroup.Directory];
    }

    /// <summary>
    /// Rolls back at most one disk. Otherwise all voters could forget a term, and elect a second leader in it.
    /// </summary>
    private void RollBackOnce(Node node)
    {
        if (_hasRolledBack || !node.HasBackup)
            return;
        _hasRolledBack = true;
        world.Note(nameof(FaultKind.RolledBack), node.Id, 0, 0, 0);
        node.RollBack();
    }

    private void Wipe(Node node)
    {
        lost.Lose(node);
        node.Wipe();
    }
}
