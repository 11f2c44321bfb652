using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.Storage.Tests.Disks;

namespace RaftLog.Storage.Tests.Node;

/// <summary>A process is killed between two renames, while neither file has the final name.</summary>
public sealed class ReplacingInTwoStepsTests
{
    private const string NextJournal = StateJournal.Path + AtomicFile.TemporarySuffix;

    private static readonly Guid ReplicaUuid = new("aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeee01");

    [Fact]
    public void A_journal_keeps_every_vote_after_a_kill_between_renames()
    {
        var (killed, votes) = KillWhileTheJournalIsReplaced();
        Assert.False(killed.FileExists(StateJournal.Path));

        using (var directory = Open(new TwoStepDisk(killed)))
        {
            using var journal = StateJournal.Open(directory, new ManualFlushScheduler());
            Assert.Equal(votes, journal.ListReplicas().ToDictionary());
            Assert.Contains("state.journal.1.tmp", killed.ListFiles("")); // kept until all startup checks have passed
            directory.RecordBoot();
        }

        Assert.Equal([DataDirectory.LockPath, DataDirectory.MetaPath, StateJournal.Path], killed.ListFiles(""));
        killed.Crash(CrashMode.LosingAllUnsynced);
        using var again = Open(new TwoStepDisk(killed));
        using var kept = StateJournal.Open(again, new ManualFlushScheduler());
        Assert.Equal(votes, kept.ListReplicas().ToDictionary());
    }

    [Fact]
    public void A_corrupt_replacement_journal_is_kept_but_not_installed()
    {
        var (killed, _) = KillWhileTheJournalIsReplaced();
        killed.FlipBit(NextJournal, JournalFormat.SlotBytes + 40, 0);
        using var directory = Open(new TwoStepDisk(killed));
        for (var start = 0; start < 2; start++)
        {
            var rejection = Assert.Throws<StateJournalCorruptException>(() =>
                StateJournal.Open(directory, new ManualFlushScheduler())
            );
            Assert.Contains(NextJournal, rejection.Message, StringComparison.Ordinal);
        }

        Assert.False(killed.FileExists(StateJournal.Path));
    }

    [Fact]
    public void With_atomic_replacement_a_missing_journal_is_not_recovered()
    {
        var (killed, _) = KillWhileTheJournalIsReplaced();
        using var directory = Open(killed);
        var rejection = Assert.Throws<StateJournalCorruptException>(() =>
            StateJournal.Open(directory, new ManualFlushScheduler())
        );
        Assert.Contains("missing", rejection.Message, StringComparison.Ordinal);
        directory.RecordBoot();
        Assert.Contains("state.journal.1.tmp", killed.ListFiles(""));
    }

    [Fact]
    public void The_identity_is_recovered_after_a_kill_between_renames()
    {
        var disk = new TwoStepDisk(new SimulatedDisk(1));
        Guid uuid;
        using (var directory = Open(disk))
        {
            uuid = directory.NodeUuid;
            directory.BindToCluster("c-1");
        }

        var killed = disk.KilledBetween[DataDirectory.MetaPath];
        using (var directory = Open(new TwoStepDisk(killed.Clone())))
        {
            Assert.Equal((false, uuid, "c-1"), (directory.IsNew, directory.NodeUuid, directory.ClusterId));
        }

        Assert.Equal(
            DataDirectoryProblem.IdentityMissing,
            Assert.Throws<DataDirectoryException>(() => Open(killed)).Problem
        );
    }

    [Fact]
    public void Local_and_peer_generations_are_recovered_after_a_kill_between_renames()
    {
        var (disk, peer) = (new TwoStepDisk(new SimulatedDisk(1)), Guid.NewGuid());
        var age = DirectoryGeneration.Load(disk);
        age.Increment();
        age.RecordPeer(peer, incarnation: Guid.NewGuid(), generation: 7);

        var found = DirectoryGeneration.Load(new TwoStepDisk(disk.KilledBetween[DirectoryGeneration.Path]));
        Assert.Equal((1, 7, null), (found.Current, found.HighestBefore(peer, Guid.NewGuid()), found.RollbackEvidence));
    }

    [Fact]
    public void An_undeletable_leftover_file_is_not_fatal()
    {
        const string leftover = "clean-stop.3.tmp";
        var disk = new SimulatedDisk(1);
        disk.Open(leftover, DiskOpenMode.CreateNew).Dispose();
        disk.Inject(new SimulatedFault(DiskOperation.Delete, leftover) { Failure = DiskFailure.Access });
        for (var start = 0; start < 2; start++)
        {
            Assert.True(disk.FileExists(leftover));
            using var directory = Open(new TwoStepDisk(disk));
            directory.RecordBoot();
        }

        Assert.False(disk.FileExists(leftover));
    }

    private static (
        SimulatedDisk Killed,
        Dictionary<RaftGroupId, JournaledReplica> Votes
    ) KillWhileTheJournalIsReplaced()
    {
        var disk = new TwoStepDisk(new SimulatedDisk(1));
        using var directory = Open(disk);
        var scheduler = new ManualFlushScheduler();
        using var journal = StateJournal.Open(
            directory,
            scheduler,
            new StateJournalOptions { GarbageRecordsMax = 4, ExtensionRecords = 2 }
        );
        for (var term = 1; !disk.KilledBetween.ContainsKey(StateJournal.Path); term++)
        {
            for (var i = 0; i < 3; i++)
            {
                journal.Save(
                    new RaftGroupId(ReplicaUuid, i),
                    new JournaledReplica(new Term(term), new NodeId(i), ReplicaUuid, ReplicaFlags.None)
                );
            }

            scheduler.FlushAll();
        }

        return (disk.KilledBetween[StateJournal.Path], journal.ListReplicas().ToDictionary());
    }

    private static DataDirectory Open(IDisk disk) =>
        DataDirectory.Open(
            disk,
            new DataDirectoryOptions
            {
                Location = "/data",
                NodeId = new NodeId(1),
                BootId = "boot-1",
                CreatedBy = "RaftLog tests",
            }
        );
}
