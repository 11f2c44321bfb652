using RaftLog.Simulation;
using RaftLog.Simulator.Outages;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Simulator;

/// <summary>Injects faults, chosen at random from those that the seed enables.</summary>
internal sealed class Faults(
    World world,
    Swarm swarm,
    Network network,
    IReadOnlyList<Node> nodes,
    LostMembers lost,
    Clients clients,
    Reassignments reassignments,
    Action<Node, bool> goDown,
    Func<Node, bool> stop
)
{
    private const int KindsTried = 6;
    private static readonly double[] Rates = [0.05, 0.2, 0.5, 0.9];

    internal void Strike()
    {
        if (swarm.Faults.Length == 0)
            return;
        if (!swarm.IsOutage && world.Random.Chance(0.5))
            ReplaceDisk();
        for (var tries = 0; tries < KindsTried; tries++)
        {
            if (StrikeSomewhere(swarm.Faults[world.Random.Next(swarm.Faults.Length)]))
                return;
        }
    }

    private bool StrikeSomewhere(FaultKind kind)
    {
        // Prefer leaders, where faults have the most effect.
        var node = nodes[world.Random.Next(nodes.Count)];
        if (world.Random.Chance(0.4) && clients.Leader(world.Random.Next(swarm.Groups)) is { } leader)
            node = leader;
        for (var tries = nodes.Count; tries > 0; tries--)
        {
            if (Strike(kind, node))
            {
                world.Statistics.Fault(kind);
                world.Note(kind.ToString(), node.Id, 0, 0, 0);
                return true;
            }

            // The fault does not apply to this node, so try the next.
            node = nodes[node.Id % nodes.Count];
        }

        return false;
    }

    /// <summary>
    /// Injects a fault. Returns false if it does not apply, or would exceed the cluster's fault tolerance.
    /// </summary>
    private bool Strike(FaultKind kind, Node node)
    {
        switch (kind)
        {
            case FaultKind.Loss or FaultKind.Duplication or FaultKind.LongDelays or FaultKind.Reordering:
                network.Turn(kind, Rates[world.Random.Next(Rates.Length)], World.Ms(50 + world.Random.Next(3000)));
                return true;
            case FaultKind.OneWayCut:
                return Cut(node);
            case FaultKind.Partition:
                return Split(node);
            case FaultKind.Pause:
                return Pause(node);
            case FaultKind.Stop:
                return node.IsUp && stop(node);
            case FaultKind.Kill:
                return Fall(node, losesPower: false);
            case FaultKind.PowerCut:
                return Fall(node, losesPower: true);
            case FaultKind.PowerCutOfAll:
                return FallTogether();
            case FaultKind.CrashInFlush:
                return CrashInFlush(node);
            case FaultKind.FailedSync:
                return FailSync(node);
            case FaultKind.FullDisk:
                return FillDisk(node);
            case FaultKind.SlowDisk:
                node.SlowUntil = world.Now + World.Ms(100 + world.Random.Next(StallMaxMs()));
                return true;
            case FaultKind.HungDisk:
                node.Hang(World.Ms(100 + world.Random.Next(StallMaxMs())));
                return true;
            case FaultKind.ReadError:
                return FailReads(node);
            case FaultKind.BitRot when swarm.CorruptsWal:
                return CorruptWal(node);
            case FaultKind.BitRot:
                var isUnreadable = world.Random.Chance(0.4);
                return StrikeSomeLog(node, (each, group) => Rot(each, group, isUnreadable))
                    || StrikeSomeLog(node, (each, group) => Rot(each, group, !isUnreadable));
            case FaultKind.LostLog:
                return StrikeSomeLog(node, LoseLog);
            case FaultKind.Wipe:
                return Wipe(node);
            case FaultKind.RolledBack:
                return RollBack(node);
            case FaultKind.ClockJump:
                return Jump(node);
            case FaultKind.Transfer:
                return clients.Transfer();
            case FaultKind.Membership when swarm.IsOutage:
                reassignments.Begin(world.Random.Next(swarm.Groups));
                return true;
            case FaultKind.Membership:
                return clients.ChangeMembers();
            default:
                throw new ArgumentOutOfRangeException(nameof(kind));
        }
    }

    /// <summary>
    /// Gives an empty disk to a node whose corrupt replica has left its group. This is a repair, not a fault.
    /// </summary>
    private void ReplaceDisk()
    {
        foreach (var node in nodes)
        {
            if (!node.IsUp || !node.IsCorruptionExpected.Contains(true) || !lost.MayLose(node))
                continue;

            // A node whose disk was rolled back must recover without help.
            if (!node.IsRefillExpected.Contains(false))
                continue;
            goDown(node, false);
            lost.Lose(node);
            node.Wipe();
            return;
        }
    }

    private bool Cut(Node node)
    {
        if (nodes.Count == 1)
            return false;
        network.Cut(node.Id, 1 + world.Random.Next(nodes.Count));
        JoinLater();
        return true;
    }

    private bool Split(Node node)
    {
        if (nodes.Count == 1)
            return false;
        var isAlone = world.Random.Chance(0.5);
        var sides = nodes.Select(each => isAlone ? (each == node ? 1 : 0) : world.Random.Next(2)).ToArray();
        foreach (var from in nodes)
        {
            foreach (var to in nodes)
            {
                if (sides[from.Id - 1] != sides[to.Id - 1])
                    network.Cut(from.Id, to.Id);
            }
        }

        JoinLater();
        return true;
    }

    /// <summary>
    /// Heals the network partition later: sometimes so soon that links flap, sometimes after several elections.
    /// </summary>
    private void JoinLater() =>
        world.At(World.Ms(10 + world.Random.Next(world.Random.Chance(0.3) ? 200 : 6000)), network.Join, counts: false);

    private bool Pause(Node node)
    {
        if (!node.IsRunning)
            return false;
        node.Pause(World.Ms(10 + world.Random.Next(3000)));
        return true;
    }

    private bool Fall(Node node, bool losesPower)
    {
        if (!node.IsRunning)
            return false;
        goDown(node, losesPower);
        return true;
    }

    private bool FallTogether()
    {
        var up = nodes.Where(node => node.IsRunning).ToList();
        if (up.Count == 0)
            return false;
        if (up.Count == nodes.Count)
            world.Statistics.Sometimes("all down at once");
        foreach (var node in up)
            goDown(node, true);
        return true;
    }

    private bool CrashInFlush(Node node)
    {
        if (!node.IsRunning)
            return false;
        node.CrashAtChange(world.Random.Next(40));
        return true;
    }

    private bool FailSync(Node node)
    {
        if (!node.IsRunning)
            return false;
        node.Disk.Inject(
            new SimulatedFault(
                DiskOperation.SyncData,
                swarm.WalBytes > 0 && world.Random.Chance(0.4) ? WriteAheadLog.Path
                    : world.Random.Chance(0.8) ? ".log"
                    : "",
                Skip: world.Random.Next(10)
            )
        );
        return true;
    }

    /// <summary>Some stalls are long enough for the broker to treat its disk as failed.</summary>
    private int StallMaxMs() => swarm.HasFlakyDisks && world.Random.Chance(0.3) ? 20_000 : 5000;

    /// <summary>Half of the errors hit the start after a crash, which depends most on what it reads.</summary>
    private bool FailReads(Node node)
    {
        if (node.IsUp && world.Random.Chance(0.5))
        {
            node.ReadErrors.InjectNow();
            return true;
        }

        node.ReadErrors.InjectAtNextStart();
        if (node.IsRunning)
            goDown(node, world.Random.Chance(0.8));
        return true;
    }

    private bool FillDisk(Node node)
    {
        if (!node.IsRunning || node.Disk.CapacityBytes is not null)
            return false;
        var duration = World.Ms(500 + world.Random.Next(8000));
        node.FillDisk(world.Now + duration);
        var disk = node.Disk;
        world.At(duration, () => disk.CapacityBytes = null, counts: false);
        return true;
    }

    private bool CorruptWal(Node node)
    {
        if (
            !node.IsUp
            || node.IsWitness
            || node.IsDying
            || node.IsCorruptionExpected.Contains(true)
            || !lost.MayLose(node)
            || !SimulatedWal.TryCorrupt(node.Disk, world.Random)
        )
            return false;
        goDown(node, true);
        lost.Lose(node);
        node.ExpectRefills();
        return true;
    }

    private bool Jump(Node node)
    {
        long[] hours = [1, -1, 24, 24 * 3650, -24 * 3650];
        var jump = hours[world.Random.Next(hours.Length)];
        node.WallOffset =
            Math.Abs(jump) > 24 ? TimeSpan.FromHours(jump)
            : world.Random.Chance(0.3) ? TimeSpan.Zero
            : TimeSpan.FromHours(jump);
        if (Math.Abs(jump) > 24)
            world.Statistics.Sometimes("clock jumped by years");
        return true;
    }

    private bool Wipe(Node node)
    {
        if (!lost.MayLose(node))
            return false;
        if (node.IsRunning)
            goDown(node, false);
        lost.Lose(node);
        node.Wipe();
        return true;
    }

    /// <summary>
    /// Restores the whole disk from a backup taken when this fault hit the node earlier. Its replicas forget their
    /// later acknowledgements and votes.
    /// </summary>
    private bool RollBack(Node node)
    {
        if (!node.HasBackup)
        {
            node.BackUp();
            return false;
        }

        if (!node.IsUp || !lost.MayLose(node))
            return false;
        goDown(node, false);
        lost.Lose(node);
        node.RollBack();
        world.Statistics.Sometimes("disk rolled back");
        return true;
    }

    /// <summary>Tries each of a node's logs in turn, because only a few logs may be corrupt at a time.</summary>
    private bool StrikeSomeLog(Node node, Func<Node, int, bool> strike)
    {
        var first = world.Random.Next(swarm.Groups);
        for (var i = 0; i < swarm.Groups; i++)
        {
            if (strike(node, (first + i) % swarm.Groups))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Deletes a log directory while the node is down. The state journal must durably list the log, because no
    /// guarantee applies before that.
    /// </summary>
    private bool LoseLog(Node node, int group)
    {
        var isRefilled = swarm.LosesLogsOfPairs && !node.IsCorruptionExpected[group];
        if (
            !node.IsUp
            || node.Disk.IsDown
            || !lost.MayLose(node, group, isRefilled)
            || !node.HasDirectory(group)
            || !node.IsLogOnRecord(group)
        )
            return false;
        var directory = node.DirectoryOf(group);
        goDown(node, false);
        lost.Lose(node, group);
        node.IsRefillExpected[group] = !node.IsCorruptionExpected[group];
        node.IsCorruptionExpected[group] = true;
        node.DeleteFolder(directory);
        return true;
    }

    /// <summary>
    /// Flips a bit in an entry that a later entry in the same file proves was flushed. Without that proof, corruption
    /// is indistinguishable from a torn write. Alternatively, makes a sector unreadable in a file that is not being
    /// written.
    /// </summary>
    private bool Rot(Node node, int group, bool isUnreadable)
    {
        if (node.Disk.IsDown || !node.HasDirectory(group))
            return false;
        var isSpare = lost.MayLose(node, group);

        // Scanning logs that must not be corrupted takes half of a run's time. Low seeds still scan, because those
        // named in tests depend on the random numbers that the scan draws.
        var looksBriefly = !isSpare && swarm.IsWide;
        if (looksBriefly && (isUnreadable || !lost.MayDecay(node, group, LogIndex.Zero)))
            return false;
        var directory = node.DirectoryOf(group);
        var logs = node
            .Disk.ListFiles(directory)
            .Where(name => name.EndsWith(".log", StringComparison.Ordinal))
            .ToList();
        var first = world.Random.Next(Math.Max(1, logs.Count));
        for (var i = 0; i < (looksBriefly ? Math.Min(logs.Count, 3) : logs.Count); i++)
        {
            var at = (first + i) % logs.Count;
            var path = $"{directory}/{logs[at]}";
            if (
                (isUnreadable && at == logs.Count - 1 && !IsQuiet(node, group))
                || Flushed(node.Disk, path, isSpare ? null : node.DurableIndex(group)) is not { } entry
            )
                continue;

            // An unreadable membership change would prevent the only replica from opening.
            if (
                !isSpare
                && (isUnreadable || entry.Kind != EntryKind.Data || !lost.MayDecay(node, group, entry.LastIndex))
            )
                continue;
            if (isSpare)
                lost.Lose(node, group);
            else
                lost.Decay(node, group);
            if (!isSpare)
                world.Statistics.Sometimes("decay without a spare copy");
            node.IsCorruptionExpected[group] = true;
            node.IsRefillExpected[group] = false;
            var position = entry.Position + world.Random.Next((int)entry.Length);
            if (isUnreadable)
                node.Disk.LoseSector(path, position / 512);
            else
                node.Disk.FlipBit(path, position, world.Random.Next(8));
            return true;
        }

        return false;
    }

    /// <summary>
    /// True while nothing is written to the last segment, which would make the sector readable again.
    /// </summary>
    private static bool IsQuiet(Node node, int group) =>
        node.IsUp && node.Replicas[group].Store is { UnflushedBytes: 0 };

    /// <summary>An entry that a later one proves to have been flushed.</summary>
    /// <param name="disk">The disk.</param>
    /// <param name="path">A segment.</param>
    /// <param name="provenUpTo">
    /// The last index that can serve as proof, because later entries may be lost. Null for no limit.
    /// </param>
    internal (long Position, long Length, EntryKind Kind, LogIndex LastIndex)? Flushed(
        SimulatedDisk disk,
        string path,
        LogIndex? provenUpTo
    )
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var entries = new List<(long Position, EntryHeader Header)>();
        var bytes = new byte[EntryHeader.Length];
        var flushed = LogIndex.Zero;
        var position = (long)SegmentHeader.Length;
        while (BlockwiseRead.Read(file, bytes, position, out _) == bytes.Length)
        {
            var header = EntryHeader.Read(bytes);
            if (header.PayloadLength < 0 || header.Version != EntryHeader.CurrentVersion || header.Index > provenUpTo)
                break;
            entries.Add((position, header));
            if (entries.Count > 1)
                flushed = LogIndex.Max(flushed, header.SyncedIndex);
            position += header.EntryLength;
        }

        var proved = entries.FindAll(entry =>
            entry.Header.LastIndex <= flushed && entry.Position + entry.Header.EntryLength < position
        );
        if (proved.Count == 0)
            return null;
        var (at, struck) = proved[world.Random.Next(proved.Count)];
        return (at, struck.EntryLength, struck.Kind, struck.LastIndex);
    }
}
