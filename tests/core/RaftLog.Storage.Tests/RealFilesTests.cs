using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.Storage.Tests.Disks;
using RaftLog.Storage.Tests.Log;

namespace RaftLog.Storage.Tests;

/// <summary>Logs and the journal on real files, because each OS treats open files differently.</summary>
public sealed class RealFilesTests
{
    [Fact]
    public void A_log_on_real_files_supports_all_operations()
    {
        using var folder = new TemporaryFolder();
        var log = new LogHarness(new PosixDisk(folder.Path), tailBytes: 0);
        PartitionLogTests.FillSegments(log, 40);
        log.AppendData(9, valueBytes: 100_000);
        log.AppendData(9, valueBytes: 10);
        log.AppendData(9, valueBytes: 50_000);
        log.Flush();
        log.Log.TruncateFrom(new LogIndex(35));
        PartitionLogTests.FillSegments(log, 10);
        log.Flush();
        log.Log.TrimTo(log.Log.SegmentBoundaries[1].FirstIndex);
        log.Flush();
        Assert.Empty(log.Failures);
        var contents = log.Contents();

        var killed = new LogHarness(new PosixDisk(folder.Path), tailBytes: 0);
        Assert.Equal(contents, killed.Contents());
        var checkpoint = killed.Log.Close();
        var reopened = new LogHarness(new PosixDisk(folder.Path), checkpoint: checkpoint);

        Assert.Equal((RecoveryOutcome.Clean, 44), (reopened.Recovered.Outcome, reopened.Log.LastIndex.Value));
        Assert.Equal(contents, reopened.Contents());
        reopened.Log.Close();
        log.Log.Close();
    }

    [Fact]
    public void Segments_are_deleted_and_recreated_while_their_files_are_being_read()
    {
        using var folder = new TemporaryFolder();
        var disk = new PosixDisk(folder.Path);
        var log = new LogHarness(disk, tailBytes: 0);
        PartitionLogTests.FillSegments(log, 60);
        log.Flush();
        var boundaries = log.Log.SegmentBoundaries;
        Assert.True(boundaries.Length > 4);
        var readers = disk.ListFiles(LogHarness.Directory)
            .Select(name => disk.Open($"{LogHarness.Directory}/{name}", DiskOpenMode.Read))
            .ToList();

        // Retention deletes the first segments. Truncation deletes the last segments, whose names the next entries
        // reuse.
        log.Log.TrimTo(boundaries[1].FirstIndex);
        log.Log.TruncateFrom(boundaries[^2].FirstIndex - 1);
        log.Flush();
        PartitionLogTests.FillSegments(log, 30);
        log.Flush();
        foreach (var reader in readers)
            reader.Dispose();

        Assert.Empty(log.Failures);
        Assert.Equal(boundaries[1].FirstIndex, log.Log.FirstIndex);
        Assert.Equal(log.Contents(), new LogHarness(new PosixDisk(folder.Path), tailBytes: 0).Contents());

        // A snapshot from another replica replaces the whole log.
        readers =
        [
            .. disk.ListFiles(LogHarness.Directory)
                .Select(name => disk.Open($"{LogHarness.Directory}/{name}", DiskOpenMode.Read)),
        ];
        // Every segment except the log's first has a snapshot.
        log.Log.ResetTo(log.Log.ReadSnapshot(log.Log.SegmentBoundaries[^1].FirstIndex)!, nowMs: 1);
        PartitionLogTests.FillSegments(log, 30);
        log.Flush();
        foreach (var reader in readers)
            reader.Dispose();

        Assert.Empty(log.Failures);
        Assert.Equal(log.Contents(), new LogHarness(new PosixDisk(folder.Path), tailBytes: 0).Contents());
    }

    [Fact]
    public void The_journal_is_rewritten_while_it_is_open()
    {
        using var folder = new TemporaryFolder();
        var (disk, scheduler, node) = (new PosixDisk(folder.Path), new ManualFlushScheduler(), Guid.NewGuid());
        StateJournal.Create(disk, node);
        var group = LogHarness.Group;
        using (
            var journal = StateJournal.Open(
                disk,
                node,
                scheduler,
                new StateJournalOptions { GarbageRecordsMax = 4, ExtensionRecords = 2 }
            )
        )
        {
            for (var term = 1; term <= 30; term++)
            {
                journal.Save(group, new JournaledReplica(new Term(term), new NodeId(1), node, ReplicaFlags.None));
                scheduler.FlushAll();
                Assert.Equal(term, journal.SyncedTicket);
            }
        }

        using var again = StateJournal.Open(disk, node, scheduler, new StateJournalOptions());
        Assert.True(again.TryGet(group, out var last));
        Assert.Equal(new Term(30), last.Term);
    }
}
