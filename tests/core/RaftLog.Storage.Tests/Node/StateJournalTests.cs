using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using static RaftLog.Storage.Tests.Node.TestJournal;

namespace RaftLog.Storage.Tests.Node;

public sealed class StateJournalTests
{
    [Fact]
    public void Saved_state_survives_reopening()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using (var journal = Open(disk, scheduler))
        {
            journal.Save(
                Group(1),
                State(3, vote: 2) with
                {
                    Flags = ReplicaFlags.MemoryDurability | ReplicaFlags.Suspect,
                }
            );
            journal.Save(Group(2), State(0, vote: -1));
            journal.Save(Group(2), State(int.MaxValue, vote: int.MaxValue));
            journal.Save(Group(3), State(1));
            journal.Delete(Group(3));
            scheduler.FlushAll();
            Assert.Equal(5, journal.SyncedTicket);
        }

        using var again = Open(disk, scheduler);
        Assert.True(again.TryGet(Group(1), out var first));
        Assert.Equal(State(3, vote: 2) with { Flags = ReplicaFlags.MemoryDurability | ReplicaFlags.Suspect }, first);
        Assert.True(again.TryGet(Group(2), out var second));
        Assert.Equal(State(int.MaxValue, vote: int.MaxValue), second);
        Assert.False(again.TryGet(Group(3), out _));
        Assert.Equal(2, again.ListReplicas().Count);
    }

    [Fact]
    public void Flags_are_added_to_the_latest_state_of_existing_replicas_only()
    {
        var (disk, scheduler, listener) = (NewDisk(), new ManualFlushScheduler(), new Listener());
        using (var journal = Open(disk, scheduler))
        {
            journal.Save(Group(1), State(3) with { Flags = ReplicaFlags.HasLog });
            Assert.Equal(2, journal.AddFlags(Group(1), ReplicaFlags.Suspect, listener));
            Assert.Equal(0, journal.AddFlags(Group(2), ReplicaFlags.Suspect, listener));
            scheduler.FlushAll();
        }

        using var again = Open(disk, scheduler);
        Assert.Equal(
            State(3) with
            {
                Flags = ReplicaFlags.HasLog | ReplicaFlags.Suspect,
            },
            Assert.Single(again.ListReplicas()).Value
        );
        Assert.Equal([2], listener.Saved);
    }

    [Fact]
    public void Waiting_for_saved_state_ends_with_durability_or_an_error()
    {
        var (disk, scheduler, listener) = (NewDisk(), new ManualFlushScheduler(), new Listener());
        using var journal = Open(disk, scheduler);
        journal.Save(Group(1), State(3), listener);
        journal.MakeDurable();
        Assert.Equal((1, true), (journal.SyncedTicket, journal.IsFullySynced));
        Assert.Equal([1], listener.Saved);

        journal.Save(Group(1), State(4), listener);
        disk.Inject(
            new SimulatedFault(DiskOperation.Write, StateJournal.Path, Times: int.MaxValue)
            {
                Failure = DiskFailure.Full,
            }
        );
        Assert.Equal(DiskFailure.Full, Assert.Throws<DiskException>(journal.MakeDurable).Failure);
        disk.HealFaults();
        journal.MakeDurable();
        Assert.Equal([1, 2], listener.Saved);

        journal.Save(Group(1), State(5), listener);
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, StateJournal.Path));
        Assert.Throws<StateJournalFailedException>(journal.MakeDurable);
    }

    [Fact]
    public void A_thousand_votes_cost_one_sync()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using var journal = Open(disk, scheduler);
        var listener = new Listener();
        for (var i = 0; i < 1000; i++)
            journal.Save(Group(i), State(1, vote: 1), listener);
        var syncs = 0;
        disk.BeforeChange = (operation, _) => syncs += operation == DiskOperation.SyncData ? 1 : 0;

        Assert.Equal(0, journal.SyncedTicket);
        Assert.Empty(listener.Saved);
        scheduler.FlushAll();

        Assert.Equal(1, syncs);
        Assert.Equal(1000, journal.SyncedTicket);
        Assert.Equal(Enumerable.Range(1, 1000).Select(i => (long)i), listener.Saved);
    }

    [Fact]
    public void A_term_never_goes_back_and_a_vote_never_changes()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using var journal = Open(disk, scheduler);
        journal.Save(Group(1), State(5, vote: -1));
        journal.Save(Group(1), State(5, vote: 2));
        journal.Save(Group(1), State(5, vote: 2) with { Flags = ReplicaFlags.Suspect });

        Assert.Throws<InvariantBrokenException>(() => journal.Save(Group(1), State(4, vote: 2)));
        Assert.Throws<InvariantBrokenException>(() => journal.Save(Group(1), State(5, vote: 3)));
        Assert.Throws<InvariantBrokenException>(() => journal.Save(Group(1), State(5, vote: -1)));
        journal.Save(Group(1), State(1, vote: 3) with { ReplicaUuid = Guid.Empty }); // a new replica starts afresh
        Assert.Equal(4, journal.Save(Group(2), State(1)) - 1);
    }

    [Fact]
    public void A_failed_sync_is_final()
    {
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var (disk, scheduler, listener) = (NewDisk(), new ManualFlushScheduler(), new Listener());
            using var journal = Open(disk, scheduler);
            disk.Inject(new SimulatedFault(DiskOperation.SyncData, Skip: attempt) { Failure = DiskFailure.Full });
            for (var i = 1; i <= attempt; i++)
            {
                journal.Save(Group(1), State(i), listener);
                scheduler.FlushAll();
            }

            journal.Save(Group(1), State(50), listener);
            journal.Save(Group(2), State(50), listener);
            scheduler.FlushAll();

            Assert.NotNull(journal.Failure);
            Assert.Equal(attempt, journal.SyncedTicket);
            Assert.Equal([attempt + 1, attempt + 2], listener.Failed);
            Assert.Throws<StateJournalFailedException>(() => journal.Save(Group(1), State(60), listener));
            Assert.Throws<StateJournalFailedException>(() => journal.Delete(Group(1)));
            Assert.False(journal.Flush());
            Assert.Equal(attempt, journal.SyncedTicket);
            Assert.Equal(attempt, listener.Saved.Count);
        }
    }

    [Fact]
    public void On_a_full_disk_the_reserve_lets_the_state_of_a_new_replica_become_durable()
    {
        var disk = new SimulatedDisk(1);
        using var directory = DataDirectory.Open(
            disk,
            new()
            {
                Location = "memory",
                NodeId = new NodeId(1),
                BootId = "boot",
                CreatedBy = "test",
            }
        );
        using var journal = StateJournal.Open(directory, new ManualFlushScheduler(), new() { ExtensionRecords = 4 });
        directory.Reserve.TargetBytes = 1 << 20;
        directory.Reserve.Refill(long.MaxValue);
        disk.CapacityBytes = disk.UsedBytes;
        for (var i = 0; i < 6; i++)
            journal.Save(Group(i), State(1), null);

        journal.MakeDurable();

        Assert.Equal(6, journal.SyncedTicket);
        Assert.True(directory.Reserve.IsInUse);
    }

    [Fact]
    public void A_full_disk_holds_saves_up_and_they_go_through_once_there_is_room()
    {
        var (disk, scheduler, listener) = (NewDisk(), new ManualFlushScheduler(), new Listener());
        using (
            var journal = StateJournal.Open(disk, NodeUuid, scheduler, new StateJournalOptions { ExtensionRecords = 4 })
        )
        {
            disk.CapacityBytes = disk.UsedBytes;
            for (var i = 0; i < 4; i++)
                journal.Save(Group(i), State(1), listener);
            scheduler.FlushAll();
            Assert.Equal(4, journal.SyncedTicket); // written to the reserve
            journal.Save(Group(4), State(1), listener);
            journal.Save(Group(5), State(1), listener);
            scheduler.FlushAll();
            Assert.True(journal.IsStalledByFullDisk);
            Assert.Null(journal.Failure);
            Assert.Equal(4, journal.SyncedTicket);

            disk.CapacityBytes = null;
            journal.Save(Group(6), State(1), listener);
            scheduler.Clear();
            journal.RetryIfStalled();
            scheduler.FlushAll();
            Assert.False(journal.IsStalledByFullDisk);
            Assert.Equal(7, journal.SyncedTicket);
            Assert.Equal([1, 2, 3, 4, 5, 6, 7], listener.Saved);
            Assert.Empty(listener.Failed);
        }

        disk.Crash(CrashMode.LosingAllUnsynced);
        using var again = Open(disk, scheduler);
        Assert.Equal(7, again.ListReplicas().Count);
    }

    [Fact]
    public void Garbage_is_bounded_and_a_full_disk_does_not_stop_votes_when_a_rewrite_is_due()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using var journal = Open(disk, scheduler);
        for (var term = 1; term <= 500; term++)
        {
            journal.Save(Group(1), State(term));
            scheduler.FlushAll();
        }

        Assert.True(disk.UsedBytes < 40 * JournalFormat.SlotBytes, $"{disk.UsedBytes} bytes");

        disk.CapacityBytes = disk.UsedBytes + (3 * JournalFormat.SlotBytes);
        long flushed = 0;
        for (var term = 501; term <= 503; term++)
        {
            flushed = journal.Save(Group(1), State(term));
            scheduler.FlushAll();
        }

        Assert.Equal(flushed, journal.SyncedTicket);
    }

    [Fact]
    public void The_bytes_match_the_documentation()
    {
        var header = new byte[JournalFormat.SlotBytes];
        var headerCrc = JournalFormat.WriteHeader(header, NodeUuid, generation: 3);
        var slot = new byte[JournalFormat.SlotBytes];
        var record = new JournalRecord(
            new RaftGroupId(ReplicaUuid, 258),
            JournalRecordKind.State,
            new JournaledReplica(new Term(5), new NodeId(7), NodeUuid, ReplicaFlags.Suspect)
        );
        JournalFormat.WriteRecord(slot, record, new JournalPosition(2, 0x01020304, 1), headerCrc);

        Assert.Equal(
            "524C534A"
                + "0100"
                + "0000"
                + "11111111222233334444555555555555"
                + "0300000000000000"
                + new string('0', 56),
            Convert.ToHexString(header)[..120]
        );
        Assert.Equal(
            "04030201"
                + "02000000"
                + "AAAAAAAABBBBCCCCDDDDEEEEEEEEEE01"
                + "02010000"
                + "05000000"
                + "07000000"
                + "01000000"
                + "11111111222233334444555555555555"
                + "01"
                + "02"
                + "5AA5",
            Convert.ToHexString(slot)[8..]
        );
        Assert.Equal(0xE3069283u, Crc32C.Compute("123456789"u8)); // CRC-32C's check value
    }

    private sealed class Listener : IStateSaveListener
    {
        public List<long> Saved { get; } = [];

        public List<long> Failed { get; } = [];

        public void OnStateSaved(RaftGroupId group, long ticket, StateJournalFailedException? failure) =>
            (failure is null ? Saved : Failed).Add(ticket);
    }
}
