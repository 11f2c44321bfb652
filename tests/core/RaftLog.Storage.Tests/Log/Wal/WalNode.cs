using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log.Wal;

/// <summary>A data directory with a WAL, whose flushes the test runs.</summary>
internal sealed class WalNode
{
    private readonly IFlushScheduler _scheduler;
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;

    internal WalNode(SimulatedDisk disk, long walBytes = 8192, IFlushScheduler? scheduler = null, int threads = 1)
    {
        (Disk, _scheduler) = (disk, scheduler ?? Flusher);
        _directory = DataDirectory.Open(
            disk,
            new DataDirectoryOptions
            {
                Location = "test",
                NodeId = new NodeId(1),
                BootId = "boot",
                CreatedBy = "test",
            }
        );
        _journal = StateJournal.Open(_directory, _scheduler, new StateJournalOptions { ExtensionRecords = 8 });
        Wal = new WriteAheadLog(
            _directory,
            _journal,
            _scheduler,
            new WalOptions
            {
                Bytes = walBytes,
                AppendBytesMax = 1000,
                SyncThreads = threads,
                CommitThreads = threads,
                OnInvalidEnd = () => HadInvalidEnd = true,
                NewSalt = static () => 7,
            }
        );
        Wal.Recover();
        Wal.IsEnabled = true;
        Checkpoint();
    }

    internal SimulatedDisk Disk { get; }

    internal ManualFlushScheduler Flusher { get; } = new();

    internal WriteAheadLog Wal { get; }

    internal bool HadInvalidEnd { get; private set; }

    internal bool IsSuspect =>
        _journal.ListReplicas().Any(static each => each.Value.Flags.HasFlag(ReplicaFlags.Suspect));

    internal IReadOnlyList<string> Quarantined => Disk.ListFiles(DataDirectory.QuarantineDirectory);

    internal static string Folder(int partition) => $"t-{partition}.{LogHarness.Group.TopicId.ToKafkaString()}";

    internal static string FirstSegment(int partition) =>
        $"{Folder(partition)}/{SegmentNames.Of(new LogIndex(1), SegmentNames.LogSuffix)}";

    internal LogHarness Open(int partition) => Open(partition, CorruptionTolerance.None);

    internal LogHarness Open(int partition, CorruptionTolerance tolerance, LogCheckpoint? checkpoint = null) =>
        new(
            Disk,
            checkpoint: checkpoint,
            group: GroupOf(partition),
            tolerance: tolerance,
            scheduler: _scheduler,
            wal: Wal,
            directory: Folder(partition)
        );

    /// <summary>Creates a log with one entry. A log's first write never uses the WAL.</summary>
    internal LogHarness Create(int partition)
    {
        _journal.Save(
            GroupOf(partition),
            new JournaledReplica(new Term(9), NodeId.None, _directory.NodeUuid, ReplicaFlags.None)
        );
        var log = Open(partition);
        Append([log]);
        return log;
    }

    /// <summary>Deletes a log's folder and its record in the state journal, as the deletion of a topic does.</summary>
    internal void Delete(LogHarness log)
    {
        log.Log.Discard();
        _directory.MoveToTrash(Folder(log.Log.Group.Partition));
        _journal.Delete(log.Log.Group);
        _journal.MakeDurable();
    }

    /// <summary>Appends one entry to each log, and flushes.</summary>
    internal void Append(LogHarness[] logs, int term = 1, int valueBytes = 20)
    {
        foreach (var log in logs)
        {
            log.AppendData(term, valueBytes: valueBytes, fill: (byte)term);
            log.Log.WriteAppended();
        }

        Flusher.FlushAll();
    }

    internal void Checkpoint() => ((IFlushable)Wal).Flush();

    /// <summary>Lets enough maintenance rounds pass to end any backoff, and for the WAL to become idle.</summary>
    internal void Maintain()
    {
        for (var round = 0; round < 10; round++)
            Wal.Maintain();
        Flusher.FlushAll();
    }

    internal SimulatedDisk DiskAfterPowerCut()
    {
        var disk = Disk.Clone();
        disk.Crash(CrashMode.LosingAllUnsynced);
        return disk;
    }

    /// <summary>Asserts that each log is fully acknowledged, and that a power cut now would not change it.</summary>
    internal void AssertDurable(params LogHarness[] logs)
    {
        var restarted = new WalNode(DiskAfterPowerCut());
        Assert.False(restarted.Wal.WasCorrupt || restarted.HadInvalidEnd);
        foreach (var log in logs)
        {
            Assert.Equal(log.Log.LastIndex, log.Log.AckableIndex);
            Assert.Equal(log.Contents(), restarted.Open(log.Log.Group.Partition).Contents());
        }
    }

    private static RaftGroupId GroupOf(int partition) => LogHarness.Group with { Partition = partition };
}
