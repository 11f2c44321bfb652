using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using static RaftLog.Storage.Tests.Node.TestJournal;

namespace RaftLog.Storage.Tests.Node;

/// <summary>Opening the state journal after crashes and corruption.</summary>
public sealed class StateJournalRecoveryTests
{
    [Fact]
    public void A_vote_that_opens_after_a_failed_fsync_and_read_errors_survives_a_power_cut()
    {
        for (var run = 0; run < 100; run++)
        {
            var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
            using (var failed = Open(disk, scheduler))
            {
                for (var group = 0; group <= run / 5; group++)
                    failed.Save(Group(group), State(1, vote: 1));
                disk.Inject(new SimulatedFault(DiskOperation.SyncData, StateJournal.Path));
                scheduler.FlushAll();
            }

            disk.Inject(new SimulatedFault(DiskOperation.Read, StateJournal.Path, Skip: run % 5, Times: 8));
            StateJournal? reopened = null;
            _ = Record.Exception(() => reopened = Open(disk, scheduler));
            disk.HealFaults();
            var votes = (reopened ?? Open(disk, scheduler)).ListReplicas().Count;
            disk.Crash(CrashMode.LosingAllUnsynced);

            using var recovered = Open(disk, scheduler);
            Assert.Equal((run / 5 + 1, votes), (votes, recovered.ListReplicas().Count));
        }
    }

    [Fact]
    public void A_missing_journal_is_refused_and_not_made_again()
    {
        var disk = NewDisk();
        disk.DeleteFile(StateJournal.Path);
        var rejection = Assert.Throws<StateJournalCorruptException>(() => Open(disk, new ManualFlushScheduler()));
        Assert.Contains("missing", rejection.Message, StringComparison.Ordinal);
        Assert.Contains("A single broker would start without its records", rejection.Message, StringComparison.Ordinal);
        Assert.False(disk.FileExists(StateJournal.Path));
    }

    [Fact]
    public void An_empty_or_foreign_journal_is_refused()
    {
        var disk = NewDisk();
        Assert.Throws<StateJournalCorruptException>(() =>
            StateJournal.Open(disk, Guid.Empty, new ManualFlushScheduler())
        );
        using (var file = disk.Open(StateJournal.Path, DiskOpenMode.ReadWrite))
            file.SetLength(0);
        Assert.Throws<StateJournalCorruptException>(() => Open(disk, new ManualFlushScheduler()));
    }

    [Fact]
    public void Every_flipped_bit_of_acknowledged_records_is_refused()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using (var journal = Open(disk, scheduler))
        {
            for (var i = 0; i < 3; i++)
            {
                journal.Save(Group(i), State(i + 1, vote: i));
                scheduler.FlushAll(); // each in a batch of its own, the last one included
            }
        }

        for (var position = 0; position < 4 * JournalFormat.SlotBytes; position++)
        {
            for (var bit = 0; bit < 8; bit++)
            {
                var corrupt = disk.Clone();
                corrupt.FlipBit(StateJournal.Path, position, bit);
                Assert.Throws<StateJournalCorruptException>(() => Open(corrupt, scheduler));
            }
        }
    }

    [Fact]
    public void A_zeroed_sector_before_the_last_batch_is_refused()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using (var journal = Open(disk, scheduler))
        {
            for (var i = 0; i < 40; i++)
            {
                journal.Save(Group(i), State(1));
                scheduler.FlushAll();
            }
        }

        for (var sector = 0; sector < 5; sector++)
        {
            var corrupt = disk.Clone();
            corrupt.ZeroSector(StateJournal.Path, sector);
            Assert.Throws<StateJournalCorruptException>(() => Open(corrupt, scheduler));
        }
    }

    [Fact]
    public void A_tail_torn_at_any_byte_is_truncated_and_the_journal_stays_usable()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using (var journal = Open(disk, scheduler))
        {
            journal.Save(Group(0), State(7, vote: 1));
            scheduler.FlushAll();
        }

        var before = disk.Clone();
        using (var journal = Open(disk, scheduler))
        {
            journal.Save(Group(0), State(8, vote: 2));
            journal.Save(Group(1), State(1, vote: 3));
            scheduler.FlushAll();
        }

        var written = new byte[2 * JournalFormat.SlotBytes];
        using (var file = disk.Open(StateJournal.Path, DiskOpenMode.Read))
            file.Read(written, 2 * JournalFormat.SlotBytes);
        for (var survived = 0; survived < written.Length; survived++)
        {
            var torn = before.Clone();
            using (var file = torn.Open(StateJournal.Path, DiskOpenMode.ReadWrite))
            {
                file.Write(written.AsSpan(0, survived), 2 * JournalFormat.SlotBytes);
            }

            // A record that lacks only its last byte is also a torn write, not bit rot, whatever its content.
            using (var journal = Open(torn, scheduler))
            {
                journal.TryGet(Group(0), out var state);
                Assert.Equal(survived < JournalFormat.SlotBytes ? State(7, vote: 1) : State(8, vote: 2), state);
                Assert.False(journal.TryGet(Group(1), out _));
                journal.Save(Group(2), State(9));
                scheduler.FlushAll();
            }

            using var again = Open(torn, scheduler);
            Assert.True(again.TryGet(Group(2), out _));
        }
    }

    /// <summary>
    /// Sectors of one unsynced batch survive in any order: a hole with intact records after it is a torn tail.
    /// </summary>
    [Fact]
    public void A_hole_in_a_batch_that_was_never_acknowledged_is_cut()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        var journal = Open(disk, scheduler);
        for (var i = 0; i < 30; i++)
            journal.Save(Group(i), State(1, vote: 1));
        disk.Inject(new SimulatedFault(DiskOperation.SyncData) { Lies = true });
        scheduler.FlushAll();

        var holes = 0;
        foreach (var crashed in disk.EnumerateCrashStates(400))
        {
            using var recovered = Open(crashed, scheduler);
            if (recovered.ListReplicas().Count is > 0 and < 30)
                holes++;
            Assert.Equal(
                Enumerable.Range(0, recovered.ListReplicas().Count).Select(Group),
                recovered.ListReplicas().Select(r => r.Key)
            );
        }

        Assert.True(holes > 10);
    }

    /// <summary>
    /// Records after a hole must not reappear when the lost record is written again, although the CRC chain would
    /// match.
    /// </summary>
    [Fact]
    public void Records_after_a_hole_do_not_reappear_when_the_lost_record_is_saved_again()
    {
        var (disk, scheduler) = (NewDisk(), new ManualFlushScheduler());
        using (var journal = Open(disk, scheduler))
        {
            journal.Save(Group(0), State(1));
            journal.Save(Group(1), State(1));
            scheduler.FlushAll();
        }

        using (var file = disk.Open(StateJournal.Path, DiskOpenMode.ReadWrite))
        {
            // The first of the two never reached the disk.
            file.Write(new byte[JournalFormat.SlotBytes], JournalFormat.SlotBytes);
        }

        using (var journal = Open(disk, scheduler))
        {
            Assert.Empty(journal.ListReplicas());
            journal.Save(Group(0), State(1));
            scheduler.FlushAll();
        }

        using var again = Open(disk, scheduler);
        Assert.Equal(Group(0), Assert.Single(again.ListReplicas()).Key);
    }

    /// <summary>
    /// Cuts power at every step of saves, deletes and rewrites. Completed saves survive, and no state regresses.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_crash_state_loses_a_vote_whose_ticket_completed(ulong seed)
    {
        var promised = new Dictionary<RaftGroupId, JournaledReplica>();
        var latest = new Dictionary<RaftGroupId, JournaledReplica>();
        var random = new DeterministicRandom(seed);
        var mayBeGone = new HashSet<RaftGroupId>();
        var exploration = CrashExplorer.Explore(
            NewDisk(),
            40,
            disk =>
            {
                var scheduler = new ManualFlushScheduler();
                using var journal = Open(disk, scheduler);
                for (var step = 0; step < 60; step++)
                {
                    var group = Group(random.Next(3));
                    if (random.Chance(0.1))
                    {
                        mayBeGone.Add(group);
                        latest.Remove(group);
                        journal.Delete(group);
                    }
                    else
                    {
                        var term = latest.TryGetValue(group, out var before) ? before.Term.Value + 1 : step + 1;
                        latest[group] = State(term, vote: random.Next(5));
                        journal.Save(group, latest[group]);
                    }

                    if (random.Chance(0.4))
                        continue;
                    scheduler.FlushAll();
                    promised = new(latest);
                    mayBeGone.Clear();
                }
            },
            crashed =>
            {
                var scheduler = new ManualFlushScheduler();
                using (var journal = Open(crashed, scheduler))
                {
                    foreach (var (group, state) in promised)
                    {
                        if (mayBeGone.Contains(group))
                            continue;
                        Assert.True(journal.TryGet(group, out var found), $"replica {group} is gone");
                        Assert.True(found.MayFollow(state), $"{state} went back to {found}");
                    }

                    journal.Save(Group(99), State(1));
                    scheduler.FlushAll();
                }

                crashed.Crash(CrashMode.LosingAllUnsynced);
                using var again = Open(crashed, scheduler);
                Assert.True(again.TryGet(Group(99), out _));
            }
        );

        Assert.True(exploration.Points > 80 && exploration.States > 1000, exploration.ToString());
    }

    /// <summary>
    /// A record read after kill -9 may be only in the page cache. Decisions depend on it, so it must survive a power
    /// cut.
    /// </summary>
    [Fact]
    public void A_vote_seen_after_a_kill_survives_the_power_cut_that_follows()
    {
        var disk = NewDisk();
        var kills = new List<SimulatedDisk>();
        var scheduler = new ManualFlushScheduler();
        using (var journal = Open(disk, scheduler))
        {
            disk.BeforeChange = (_, _) => kills.Add(disk.Clone());
            for (var term = 1; term <= 20; term++)
            {
                journal.Save(Group(1), State(term));
                scheduler.FlushAll();
            }
        }

        foreach (var killed in kills)
        {
            killed.Crash(CrashMode.KeepingAll);
            JournaledReplica seen;
            using (var restarted = Open(killed, scheduler))
                restarted.TryGet(Group(1), out seen);
            killed.Crash(CrashMode.LosingAllUnsynced);
            using var recovered = Open(killed, scheduler);
            recovered.TryGet(Group(1), out var after);
            Assert.Equal(seen, after);
        }
    }

    [Fact]
    public void A_rewritten_journal_that_has_lost_some_of_its_records_is_corrupt()
    {
        var disk = NewDisk();
        var scheduler = new ManualFlushScheduler();
        using (var journal = Open(disk, scheduler))
        {
            for (var term = 1; term <= 12; term++)
            {
                for (var i = 0; i < 3; i++)
                    journal.Save(
                        Group(i),
                        new JournaledReplica(new Term(term), NodeId.None, ReplicaUuid, ReplicaFlags.None)
                    );
                scheduler.FlushAll();
            }
        }

        using var file = disk.Open(StateJournal.Path, DiskOpenMode.ReadWrite);
        for (var length = 0; length < 4 * JournalFormat.SlotBytes; length++)
        {
            var cut = disk.Clone();
            using (var shortened = cut.Open(StateJournal.Path, DiskOpenMode.ReadWrite))
                shortened.SetLength(length);
            Assert.Throws<StateJournalCorruptException>(() => Open(cut, new ManualFlushScheduler()));
        }
    }
}
