using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Simulation;
using RaftLog.Simulator.Claims;
using RaftLog.Simulator.FullDisks;
using RaftLog.Simulator.Outages;
using RaftLog.Simulator.Tiering;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// One simulated machine: a disk, and the broker's replication layer, which is recreated at each start (incarnation).
/// </summary>
internal sealed class Node
{
    /// <summary>The lease length in the Raft core: the election timeout minus a safety margin.</summary>
    private const int LeaseTicks = 10;

    private readonly World _world;
    private readonly Swarm _swarm;
    private readonly Network _network;
    private readonly double _clockRate;
    private readonly Dictionary<(int Group, int From), long> _heard = [];
    private readonly (LogIndex Index, Term Term)[] _durable;
    private readonly LogIndex[] _last;
    private readonly LogIndex[] _mostDurable;
    private readonly bool[] _isUnreadable;
    private readonly bool?[] _suspectAtStop;
    private bool _hadInvalidWalEnd;
    private NodeClock? _clock;
    private NodeWorkers? _workers;
    private DataDirectory? _directory;
    private StateJournal? _journal;
    private RecoveryCheckpoint? _checkpoint;
    private Guid _uuid;
    private int _copies;
    private SimulatedDisk? _backup;
    private int _boot;
    private int _changesToCrash;
    private int _failedSyncsAtStart;

    internal Node(World world, Swarm swarm, Network network, int id)
    {
        (_world, _swarm, _network, Id) = (world, swarm, network, id);
        _clockRate = swarm.Drifts ? 0.97 + (world.Random.Next(600) / 10000.0) : 1;
        _durable = new (LogIndex, Term)[swarm.Groups];
        _last = new LogIndex[swarm.Groups];
        _mostDurable = new LogIndex[swarm.Groups];
        _isUnreadable = new bool[swarm.Groups];
        _suspectAtStop = new bool?[swarm.Groups];
        IsCorruptionExpected = new bool[swarm.Groups];
        IsRefillExpected = new bool[swarm.Groups];
        (Disk, _uuid) = NewCopy();
        ReadErrors = new ReadErrors(world, this);
        if (swarm.Disks is { } disks)
            (Disk.CapacityBytes, FullDiskUntil) = (disks.CapacityOf(id), long.MaxValue);
    }

    internal int Id { get; }

    /// <summary>True for the node that hosts every group's witness, and no data replicas.</summary>
    internal bool IsWitness => Id > _swarm.Nodes;

    internal Member Member => new(new NodeId(Id), IsWitness ? WitnessId.Of(_uuid) : _uuid);

    internal int Incarnation { get; private set; }

    /// <summary>The result of each group's last unclean election (ADR 0013).</summary>
    internal Dictionary<int, (Member Survivor, Term Term)> LastSurvivors { get; } = [];

    /// <summary>The incarnation id that the node advertises to its peers.</summary>
    internal Guid IncarnationId => new(Id, (short)Incarnation, (short)(Incarnation >> 16), [1, 1, 1, 1, 1, 1, 1, 1]);

    internal long PausedUntil { get; set; }

    /// <summary>
    /// The planned end of the last pause. Ticks that were put off wait until then, even if healing ends the pause
    /// earlier.
    /// </summary>
    internal long TicksResumeAt { get; private set; }

    /// <summary>Flushes are slow until this time.</summary>
    internal long SlowUntil { get; set; }

    /// <summary>The time by which all scheduled flushes are due.</summary>
    internal long LastFlushEnd { get; set; }

    /// <summary>
    /// True once a start has found a torn WAL frame or a partly written sector. Both make replicas suspect
    /// without a loss.
    /// </summary>
    internal bool WasSuspectAfterTornWrite => _hadInvalidWalEnd || Errors.HasSeenCorruptTail;

    /// <summary>No flush or background read finishes until this time.</summary>
    internal long HungUntil { get; set; }

    internal ReadErrors ReadErrors { get; }

    /// <summary>The wall clock's skew. The monotonic clock never jumps.</summary>
    internal TimeSpan WallOffset { get; set; }

    /// <summary>Per group: true if an injected fault has destroyed flushed data in this node's log.</summary>
    internal bool[] IsCorruptionExpected { get; }

    /// <summary>
    /// Per group: true if the fault affects the whole log. The next start detects it, and a refill makes the replica
    /// intact again.
    /// </summary>
    internal bool[] IsRefillExpected { get; }

    /// <summary>True after a crash in the middle of an event. The rest of that event has no visible effect.</summary>
    internal bool IsDying { get; private set; }

    internal long FullDiskUntil { get; private set; } = -1;

    internal SimulatedDisk Disk { get; private set; }

    /// <summary>The running process's disk reserve.</summary>
    internal DiskReserve Reserve => _directory!.Reserve;

    /// <summary>The size of the file that <see cref="GiveFreeSpaceToOtherWriter"/> has written.</summary>
    internal long OtherWriterBytes { get; private set; }

    /// <summary>The group whose topic was deleted; null for none.</summary>
    internal int? DeletedGroup { get; private set; }

    internal ReplicationHost? Host { get; private set; }

    /// <summary>The data replicas, one per group. Empty on the witness node.</summary>
    internal Partition[] Partitions { get; private set; } = [];

    /// <summary>The data replicas or witnesses, one per group.</summary>
    internal RaftReplica[] Replicas { get; private set; } = [];

    /// <summary>Null in a run without tiered storage.</summary>
    internal NodeContext? Context { get; private set; }

    internal ErrorLog Errors { get; } = new();

    /// <summary>True while the node's groups are open.</summary>
    internal bool IsUp => Host is not null;

    /// <summary>True while the process runs, even if cluster formation has not finished.</summary>
    internal bool IsRunning => _directory is not null;

    /// <summary>
    /// True for a seed broker, which takes part in cluster formation and which other nodes contact to join.
    /// </summary>
    internal bool IsSeed => _swarm.Forms && Id <= _swarm.InitialVoters;

    /// <summary>This incarnation's cluster formation; null if the cluster is preconfigured.</summary>
    internal Forming? Forming { get; private set; }

    /// <summary>True if cluster formation has succeeded or failed, and the groups are not open yet.</summary>
    internal bool IsReadyToOpen => IsRunning && !IsUp && Forming is null or { HasEnded: true };

    internal PeerIdentity Identity => new(new NodeId(Id), _uuid, IncarnationId, ClusterId: null);

    internal bool WasWiped => _copies > 1;

    internal bool HasBackup => _backup is not null;

    /// <summary>The time of the disk's rollback; null once a start has detected the rollback.</summary>
    internal long? RolledBackAt { get; private set; }

    /// <summary>True if an fsync failure was injected in this incarnation, so replicas may have failed.</summary>
    internal bool MayHaveFailed => Disk.Counters.FailedSyncs > _failedSyncsAtStart;

    /// <summary>True if an fsync of the state journal has failed, after which a real broker exits.</summary>
    internal bool HasJournalFailed => _journal?.Failure is not null;

    /// <summary>The number of ticks to subtract from a lease, because ticks were late or missed.</summary>
    internal int OverdueTicks => _clock?.OverdueIn(LeaseTicks) ?? 0;

    /// <summary>
    /// True if the group's log is corrupt, and only a disk replacement makes the replica count as intact again.
    /// </summary>
    internal bool IsBeyondRepair(int group) => IsCorruptionExpected[group] && !IsRefillExpected[group];

    /// <summary>
    /// The durable index that the group's log reports, or its value at the crash if the node is down.
    /// </summary>
    internal LogIndex DurableIndex(int group) => IsUp ? Replicas[group].Store.AckableIndex : _durable[group].Index;

    /// <summary>
    /// True if an entry is durable in the group's log. For a log that is lost or cannot be read, uses the highest
    /// durable index ever seen on this node.
    /// </summary>
    internal bool HasHeld(int group, LogIndex index, bool isLost) =>
        DurableIndex(group) >= index || ((isLost || _isUnreadable[group]) && _mostDurable[group] >= index);

    /// <summary>
    /// Records the highest durable indexes after each event. A later loss does not invalidate earlier acknowledgements.
    /// </summary>
    internal void FollowDurable()
    {
        for (var i = 0; i < Replicas.Length; i++)
        {
            _mostDurable[i] = LogIndex.Max(_mostDurable[i], Replicas[i].Store.AckableIndex);
            _isUnreadable[i] = ReadErrors.HaveOccurred && Replicas[i].Store.Corruption is not null;
        }
    }

    /// <summary>The term and index of the last durable entry, by which elections compare logs.</summary>
    internal (Term Term, LogIndex Index) DurableEnd(int group)
    {
        if (!IsUp)
            return (_durable[group].Term, _durable[group].Index);
        var log = Replicas[group].Store;
        return log.AckableIndex < log.FirstIndex - 1 ? default : (log.TermAt(log.AckableIndex), log.AckableIndex);
    }

    internal long HeardAt(int group, NodeId from) => _heard.GetValueOrDefault((group, from.Value), long.MinValue / 2);

    /// <summary>
    /// Switches to the new instances of replicas that were reopened after a disk failure or corruption.
    /// </summary>
    internal void FollowReopened()
    {
        for (var i = 0; i < Replicas.Length; i++)
        {
            var health = Replicas[i].Log.Health;
            if (
                health < ReplicaHealth.Failed
                || FindOpen(Replicas[i].Id, out var partition) is not { } fresh
                || fresh == Replicas[i]
            )
                continue;
            _world.Statistics.Sometimes(
                health == ReplicaHealth.Failed ? "failed replica opened again" : "damaged replica opened again"
            );
            (_durable[i], _last[i], _suspectAtStop[i]) = (
                Promised(i, losesPower: false),
                Replicas[i].Store.LastIndex,
                null
            );
            Replicas[i] = fresh;
            if (partition is not null)
                Partitions[i] = partition;
            CheckWhatWasDurable(i);
        }
    }

    /// <summary>
    /// Starts the process. Returns false if an injected disk fault interrupted the start, and the caller must retry.
    /// </summary>
    internal bool TryStart()
    {
        IsDying = Disk.IsDown = false;
        return Try(Start);
    }

    /// <summary>Opens the groups. Returns false in the same cases as <see cref="TryStart"/>.</summary>
    /// <param name="groups">The groups.</param>
    /// <param name="voters">The initial voters of new replicas.</param>
    /// <param name="history">Gives the members of a group that the cluster's metadata would have.</param>
    /// <param name="metadata">Null in a run without a metadata group.</param>
    internal bool TryOpen(
        IReadOnlyList<RaftGroupId> groups,
        IReadOnlyList<Member> voters,
        Func<RaftGroupId, CommittedPrefixesAgree> history,
        MetadataGroup? metadata
    ) => Try(() => Open(groups, voters, history, metadata));

    private bool Try(Action start)
    {
        ReadErrors.IsStarting = true;
        try
        {
            start();
            return true;
        }
        catch (Exception) when (IsDying || MayHaveFailed || Disk.CapacityBytes is not null)
        {
            _world.Statistics.Sometimes("start cut short");
        }
        catch (StorageFailedException) when (Disk.ReturnSectors())
        {
            // The unreadable log tail has no other copy and must not be skipped. Retry the start now that the sectors
            // are readable again.
            _world.Statistics.Sometimes("unreadable end given back");
        }
        catch (Exception e)
            when (e is DiskException or StorageFailedException or DataDirectoryException && ReadErrors.HaveOccurred)
        {
            _world.Statistics.Sometimes("start refused after read errors");
        }
        finally
        {
            ReadErrors.IsStarting = false;
        }

        (Host, Partitions, Replicas) = (null, [], []);
        return false;
    }

    /// <summary>Kills the process. With <paramref name="losesPower"/>, unsynced data can be lost too.</summary>
    internal void Crash(bool losesPower)
    {
        Disk.BeforeChange = null;
        Disk.HealFaults();
        if (!IsDying)
            Fall(losesPower);
        IsDying = false;
        Disk.IsDown = true;
        Incarnation++;
        (Host, Partitions, Replicas, Forming, _clock, _workers, _directory, _journal, _checkpoint) = (
            null,
            [],
            [],
            null,
            null,
            null,
            null,
            null,
            null
        );
        PausedUntil = TicksResumeAt = 0;
    }

    /// <summary>
    /// Shuts down cleanly: flushes everything and writes the clean shutdown marker. Sometimes a power cut follows,
    /// which must lose nothing, even in memory mode. A failure during shutdown is treated as a kill.
    /// </summary>
    internal void Stop()
    {
        var suspect = Array.ConvertAll(Replicas, replica =>
            replica.Log.Health == ReplicaHealth.Healthy ? replica.Node.IsSuspect : (bool?)null
        );
        var isClean = false;
        try
        {
            var logs = Host!.Stop();
            _workers!.FlushAll();
            _checkpoint?.Write(logs.Select(log => (log.Key, log.Value)), clean: Host.IsStoppedDurably);
            if (Host.IsStoppedDurably)
                _directory!.MarkCleanStop();

            // If the journal's last fsync fails, a suspect flag that was just cleared stays on disk. That is
            // conservative, not a bug.
            isClean = Host.IsStoppedDurably && _journal!.Failure is null;
        }
        catch (Exception e) when (e is DiskException or StorageFailedException)
        {
            _world.Statistics.Sometimes("stop cut short");
            Crash(losesPower: false);
            return;
        }

        if (!IsDying)
        {
            _world.Statistics.Sometimes(isClean ? "stopped in order" : "stopped with unsynced entries");
            var losesPower = _world.Random.Chance(0.5);
            RememberDurable(losesPower && !isClean);
            if (isClean)
                suspect.CopyTo(_suspectAtStop, 0);
            if (losesPower)
                _boot++;
            Disk.Crash(losesPower ? CrashMode.LosingAllUnsynced : CrashMode.KeepingAll);
            IsDying = true;
        }

        Crash(losesPower: false);
    }

    /// <summary>Schedules a power cut or a process kill just before the n-th disk change from now.</summary>
    internal void CrashAtChange(int change)
    {
        var losesPower = _world.Random.Chance(0.7);
        _changesToCrash = change;
        Disk.BeforeChange = (_, path) =>
        {
            // The broker cannot protect against a kill between a failed fsync and the write of its marker file.
            if (path.EndsWith(FailedSync.Suffix, StringComparison.Ordinal) || --_changesToCrash >= 0)
                return;
            Disk.BeforeChange = null;
            IsDying = true;
            Fall(losesPower);
            Disk.IsDown = true;
            throw new DiskException(DiskFailure.Io, path, "the power went");
        };
    }

    /// <summary>
    /// Pauses the process. Extends a full-disk period, because a paused process can neither free space nor detect free
    /// space.
    /// </summary>
    internal void Pause(long duration)
    {
        PausedUntil = TicksResumeAt = Math.Max(PausedUntil, _world.Now + duration);
        if (FullDiskUntil >= _world.Now)
            FullDiskUntil += duration;
    }

    /// <summary>Extends a full-disk period, because a write must finish to show that there is free space.</summary>
    internal void Hang(long duration)
    {
        HungUntil = _world.Now + duration;
        if (FullDiskUntil >= _world.Now)
            FullDiskUntil += duration;
    }

    internal void FillDisk(long until)
    {
        FullDiskUntil = Math.Max(until, HungUntil) + World.Ms(5000);
        Disk.CapacityBytes = Disk.UsedBytes + _world.Random.Next(3000);
    }

    internal void GiveFreeSpaceToOtherWriter()
    {
        using var file = Disk.Open("other.bin", DiskOpenMode.OpenOrCreate);
        file.Allocate(OtherWriterBytes = Disk.GetSpace().Free);
    }

    /// <summary>Deletes a group's replica. The node must not restart afterwards.</summary>
    internal void DeleteGroup(int group)
    {
        DeletedGroup = group;
        Host!.DeletePartitions([(Replicas[group].Id, new TopicPartition("t", group))]);
    }

    /// <summary>Replaces the disk with an empty one. The node's replicas get a new identity.</summary>
    internal void Wipe()
    {
        (Disk, _uuid) = NewCopy();
        (_backup, RolledBackAt) = (null, null);
        Array.Clear(IsCorruptionExpected);
        Array.Clear(IsRefillExpected);
        Array.Clear(_durable);
        Array.Clear(_suspectAtStop);
    }

    /// <summary>Backs up the disk's durable data.</summary>
    internal void BackUp()
    {
        if (!IsUp || IsWitness || IsDying || IsCorruptionExpected.Contains(true))
            return;
        _backup = Disk.Copy();
        _backup.HealFaults();
        _backup.CapacityBytes = null;
        _backup.Crash(CrashMode.LosingAllUnsynced);
    }

    /// <summary>Restores the disk from the backup. Every replica then needs a refill.</summary>
    internal void RollBack()
    {
        (Disk, RolledBackAt) = (_backup!.Copy(), _world.Now);
        Disk.IsDown = true;
        ExpectRefills();
    }

    /// <summary>
    /// A node that forgot a term acknowledges what the previous leader sends, until that leader notices that it is
    /// deposed. Restoring a disk takes longer than that, also after a pause of the leader.
    /// </summary>
    internal bool IsBeingRestored(List<Node> nodes)
    {
        var window = _world.Now - World.Ms(2500);
        return RolledBackAt is { } since && (since > window || nodes.Exists(node => node.PausedUntil > window));
    }

    /// <summary>The disk is replaced by a file-by-file copy of itself, while the node is down.</summary>
    internal void MoveToCopy()
    {
        Disk = Disk.Copy();
        ExpectRefills();
    }

    internal void LoseFolders(List<string> folders)
    {
        folders.ForEach(DeleteFolder);
        if (folders.Count > 0)
            ExpectRefills();
    }

    /// <summary>Deletes a directory durably. Call only while the node is down.</summary>
    internal void DeleteFolder(string folder)
    {
        Disk.IsDown = false;
        Disk.DeleteDirectory(folder);
        Disk.SyncDirectory("");
        Disk.IsDown = true;
    }

    /// <summary>Stops counting the replica's acknowledgements until a leader has refilled it.</summary>
    internal void ExpectRefill(int group) =>
        (IsCorruptionExpected[group], IsRefillExpected[group], _durable[group], _suspectAtStop[group]) = (
            true,
            true,
            default,
            null
        );

    /// <summary>Reads the complete or partial cluster formation from disk, even while the node is down.</summary>
    internal Formation? KeptFormation()
    {
        var isDown = Disk.IsDown;
        Disk.IsDown = false;
        var meta = AtomicFile.TryRead(Disk, DataDirectory.MetaPath, NodeMeta.BytesMax);
        Disk.IsDown = isDown;
        return meta is null ? null : NodeMeta.TryDecode(meta, out _)?.Formation?.ToFormation();
    }

    internal string DirectoryOf(int group) =>
        Disk.ListDirectories("").First(name => name.StartsWith($"t-{group}.", StringComparison.Ordinal));

    internal bool HasDirectory(int group) =>
        Disk.ListDirectories("").Any(name => name.StartsWith($"t-{group}.", StringComparison.Ordinal));

    /// <summary>True if the state journal durably lists the log, so that a missing log must have been lost.</summary>
    internal bool IsLogOnRecord(int group) => IsLogOnRecord(Replicas[group].Store.Group);

    internal bool IsLogOnRecord(RaftGroupId group) => (FlagsOnRecord(group) & ReplicaFlags.HasLog) != 0;

    /// <summary>True while a restart could still find the replica marked as refilling or suspect.</summary>
    internal bool IsRefillOnRecord(int group) =>
        _journal is not { IsFullySynced: true, Failure: null }
        || (FlagsOnRecord(Replicas[group].Store.Group) & (ReplicaFlags.Refilling | ReplicaFlags.Suspect)) != 0;

    private ReplicaFlags FlagsOnRecord(RaftGroupId group) =>
        JournalRecovery.Run(Disk, StateJournal.Path, _uuid).States.GetValueOrDefault(group).Flags;

    internal void Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        if (Host is { } host && !IsDying)
        {
            _heard[(group.Partition, message.From.Value)] = _world.Now;
            host.Peers.Deliver(group, message, entries);
            return;
        }

        foreach (var entry in entries)
            entry.Payload?.Release();
        message.Chunk?.Release();
    }

    internal void ExpectRefills()
    {
        for (var group = 0; group < _swarm.Groups; group++)
            ExpectRefill(group);
    }

    private (SimulatedDisk Disk, Guid Uuid) NewCopy() =>
        (new SimulatedDisk(_world.Random.NextUInt64()), new Guid(Id, (short)_copies++, 0, [1, 2, 3, 4, 5, 6, 7, 8]));

    private void Start()
    {
        Incarnation++;
        _failedSyncsAtStart = Disk.Counters.FailedSyncs;
        ReadErrors.BeginIncarnation();
        Context = _swarm.Tiering is null ? null : new NodeContext(_world, this);
        _clock = new NodeClock(_world, this, _clockRate, World.Ms(BrokerSettings.TickMs));
        _directory = DataDirectory.Open(
            Disk,
            new DataDirectoryOptions
            {
                Location = "simulated",
                NodeId = new NodeId(Id),
                BootId = $"boot{_boot}",
                CreatedBy = "simulator",
                NewNodeUuid = () => _uuid,
            }
        );
        if (!_swarm.Forms)
            return;
        if (_directory.Formation is { IsComplete: false })
            _world.Statistics.Sometimes("forming went on after a restart");
        Forming = new Forming(
            _directory,
            _swarm.InitialVoters,
            _network.CallsOf(this, _clock),
            _clock,
            Errors,
            _world.NewClusterId
        );
    }

    private void Open(
        IReadOnlyList<RaftGroupId> groups,
        IReadOnlyList<Member> voters,
        Func<RaftGroupId, CommittedPrefixesAgree> history,
        MetadataGroup? metadata
    )
    {
        Forming?.RequireCluster();
        var directory = _directory!;
        var workers = new NodeWorkers(_world, this, () => _network.IsHealed ? 1
            : _world.Now < SlowUntil ? 3000
            : _swarm.FlushMaxMs) { FlushBytesMax = _swarm.FlushBytesMax };
        var journal = StateJournal.Open(
            directory,
            workers,
            new StateJournalOptions { GarbageRecordsMax = _swarm.JournalGarbage, ExtensionRecords = 8 }
        );
        _checkpoint = _swarm.Checkpoints ? RecoveryCheckpoint.Load(Disk) : null;
        if (journal.ListReplicas().Any(each => _checkpoint?.AtStartup(each.Key) is not null))
            _world.Statistics.Sometimes("checkpoint used");
        var wal = SimulatedWal.Open(_world, _swarm, directory, journal, workers, () => _hadInvalidWalEnd = true);
        DistrustAfterPowerCut(directory, journal);
        _checkpoint?.Invalidate();
        if (_swarm.Disks is not null)
            directory.Reserve.TargetBytes = DiskSwarm.BudgetOf(Disk).ReserveBytes;
        (_workers, _journal) = (workers, journal);
        var probe = new DiskProbe(Disk, workers);
        probe.Enable();
        Host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = directory,
                Journal = journal,
                Wal = wal,
                Flusher = workers,
                DiskProbe = probe,
                Io = workers,
                Payloads = new PayloadPool(poisonOnReturn: true),
                TailBudget = new TailCacheBudget(_swarm.TailBytes),
                Transport = _network.Of(this),
                Random = new RandomAdapter(_world.Random.Fork()),
                Time = _clock!,
                Loggers = Errors,
                Remote = _swarm.Tiering?.Open(this, _clock!),
                Options = BrokerSettings.Replication(_swarm, Disk),
                Checkpoint = _checkpoint,
            }
        );
        var age = DistrustACopy(Host, journal);
        Host.Peers.Set([.. Enumerable.Range(1, _swarm.Machines).Select(id => new NodeId(id))]);
        metadata?.Open(this, Host);
        foreach (var (i, last) in LastSurvivors)
            Follow(groups[i], new TopicPartition("t", i), last.Survivor, last.Term);
        Partition[] opened = [.. groups.Take(IsWitness ? 0 : groups.Count).Select(OpenPartition)];
        if (IsWitness)
        {
            for (var i = 0; i < groups.Count; i++)
                Host.Witnesses.Open(groups[i], new TopicPartition("t", i), FirstVoters(i));
        }

        age.ClearRollback();
        (Partitions, Replicas) = (opened, [.. groups.Select(id => FindOpen(id, out _)!)]);
        for (var i = 0; i < Replicas.Length; i++)
            CheckWhatWasDurable(i);

        Partition OpenPartition(RaftGroupId id, int i)
        {
            var (members, floor) = (history(id).Reported, history(id).ElectionFloor);
            if (LastSurvivors.TryGetValue(i, out var last) && floor.Term < last.Term)
                floor = new LogPosition(last.Term, LogIndex.Zero);
            var settings = BrokerSettings.Partition(_swarm, i);
            return Host.OpenPartition(
                id,
                new TopicPartition("t", i),
                FirstVoters(i),
                settings,
                members?.Configuration,
                members?.Index,
                floor
            );
        }

        IReadOnlyList<Member> FirstVoters(int i) =>
            LastSurvivors.TryGetValue(i, out var last) ? [last.Survivor] : voters;
    }

    /// <summary>Applies the result of an unclean election, as the broker does before it opens a replica.</summary>
    private void Follow(RaftGroupId group, TopicPartition name, Member survivor, Term term)
    {
        if (survivor == Member)
            Host!.UncleanRecovery.ContinueAsSoleVoter(group, name, term);
        else if (!IsWitness)
            Host!.UncleanRecovery.Follow(group, name, term, hasLeader: true, isAssigned: true);
        else if (Host!.UncleanRecovery.IsOutdated(group.ForWitness, term))
            Host.Witnesses.DeleteExcluded(group, name, term);
    }

    private RaftReplica? FindOpen(RaftGroupId group, out Partition? partition)
    {
        partition = null;
        if (IsWitness)
            return Host!.Witnesses.Find(group);
        return Host!.TryGet(group, out partition) ? partition.Replica : null;
    }

    /// <summary>
    /// After a power cut, durably marks memory-mode replicas as suspect before the new boot is recorded, as the broker
    /// does.
    /// </summary>
    private static void DistrustAfterPowerCut(DataDirectory directory, StateJournal journal)
    {
        if (directory.MayHaveLostUnsynced)
        {
            foreach (var (group, replica) in journal.ListReplicas())
            {
                if ((replica.Flags & ReplicaFlags.MemoryDurability) != 0)
                    journal.Save(group, replica with { Flags = replica.Flags | ReplicaFlags.Suspect });
            }

            while (journal.Flush()) { }

            if (journal.Failure is { } failure)
                throw failure;
        }

        directory.RecordBoot();
    }

    /// <summary>
    /// On a restored disk, durably marks all replicas as suspect before this start is recorded and before any replica
    /// opens, as the broker does.
    /// </summary>
    private DirectoryGeneration DistrustACopy(ReplicationHost host, StateJournal journal)
    {
        var age = DirectoryGeneration.Load(Disk);
        host.Rollback.MayHaveLostReplicas = age.MayHaveLostReplicas;
        if (age.RollbackEvidence is not null)
        {
            host.Rollback.MarkAllSuspectAsync();
            while (journal.Flush()) { }

            if (journal.Failure is { } failure)
                throw failure;
        }

        age.Increment();
        RolledBackAt = null;
        return age;
    }

    private void Fall(bool losesPower)
    {
        if (losesPower)
            _boot++;
        RememberDurable(losesPower);
        Disk.Crash(
            !losesPower ? CrashMode.KeepingAll
            : _world.Random.Chance(0.5) ? CrashMode.LosingAllUnsynced
            : CrashMode.Random
        );
    }

    private void RememberDurable(bool losesPower)
    {
        for (var i = 0; i < Replicas.Length; i++)
            (_durable[i], _last[i]) = (Promised(i, losesPower), Replicas[i].Store.LastIndex);
        Array.Clear(_suspectAtStop);
    }

    private (LogIndex Index, Term Term) Promised(int group, bool losesPower)
    {
        var log = Replicas[group].Store;
        if (
            log.Corruption is not null
            || (losesPower && _swarm.MemoryGroups[group] && !IsWitness)
            || log.AckableIndex < log.FirstIndex
        )
            return default;
        return (log.AckableIndex, log.TermAt(log.AckableIndex));
    }

    /// <summary>Checks that entries reported as durable before a crash have survived it.</summary>
    private void CheckWhatWasDurable(int group)
    {
        ReadErrors.FollowRefill(group);
        var (index, term) = _durable[group];
        var log = Replicas[group].Store;
        if (log.LastIndex < _last[group])
            _world.Statistics.Sometimes("crash lost what was not flushed");
        if (log.Corruption is not null || IsCorruptionExpected[group])
            return;
        if (_suspectAtStop[group] == false && Replicas[group].Node.IsSuspect)
            throw new ViolationException(
                "CleanStopsLeaveNoDoubt",
                $"node {Id} group {group} is suspect after a stop in order"
            );
        if (index == LogIndex.Zero)
            return;
        if (log.LastIndex >= index && (index < log.FirstIndex - 1 || log.TermAt(index) == term))
            return;
        throw new ViolationException(
            "DurableSurvivesCrashes",
            $"node {Id} group {group} had {index} of term {term} durable and recovers {log.FirstIndex} to {log.LastIndex}; {Errors.Last}"
        );
    }

    private sealed class RandomAdapter(DeterministicRandom random) : IRandom
    {
        public int Next(int exclusiveMax) => random.Next(exclusiveMax);
    }
}
