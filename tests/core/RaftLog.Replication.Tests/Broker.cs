using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests;

/// <summary>
/// One broker's replication layer on a given disk. The test triggers flushes, and everything runs on the test's thread.
/// </summary>
internal sealed class Broker : IDisposable
{
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;

    internal Broker(
        IDisk disk,
        ReplicationOptions? options = null,
        Func<TimeProvider, RemoteStorage>? openRemote = null,
        TimeSpan wallOffset = default
    )
    {
        Clock = new SplitClock(Time) { WallOffset = wallOffset };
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
        _journal = StateJournal.Open(_directory, Flushes);
        Host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = Flushes,
                Io = new InlineIoScheduler(),
                Payloads = new PayloadPool(poisonOnReturn: true),
                TailBudget = new TailCacheBudget(1 << 20),
                Transport = new NoPeers(),
                Random = openRemote is null ? new FixedRandom() : new CountingRandom(),
                Remote = openRemote?.Invoke(Clock),
                Time = Clock,
                Loggers = NullLoggerFactory.Instance,
                Options = options ?? new ReplicationOptions(),
            }
        );
    }

    /// <summary>
    /// Options for tests that simulate weeks: the test triggers retention, and no timer fires twenty times a second.
    /// </summary>
    internal static ReplicationOptions ForWeeks { get; } =
        new()
        {
            RetentionInterval = TimeSpan.FromDays(10_000),
            TickInterval = TimeSpan.FromMinutes(1),
            ElectionTimeout = TimeSpan.FromMinutes(12),
            MaintenanceInterval = TimeSpan.FromMinutes(1),
        };

    internal FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    internal SplitClock Clock { get; }

    internal ManualFlushScheduler Flushes { get; } = new();

    internal ReplicationHost Host { get; }

    internal PayloadPool Payloads { get; } = new(poisonOnReturn: true);

    internal static RaftGroupId Group { get; } = new(new Guid("11111111-2222-3333-4444-555555555555"), 0);

    internal IDisk Disk => _directory.Disk;

    internal DiskReserve Reserve => _directory.Reserve;

    internal bool IsOnRecordAsMemory =>
        _journal.TryGet(Group, out var replica) && (replica.Flags & ReplicaFlags.MemoryDurability) != 0;

    /// <summary>Opens a partition of another name and lets it elect itself.</summary>
    internal void OpenAs(TopicPartition name)
    {
        var id = Group with { Partition = name.Partition };
        Host.OpenPartition(id, name, [new Member(new NodeId(1), _directory.NodeUuid)], new PartitionSettings());
        Flushes.FlushAll();
    }

    /// <summary>Opens the test's partition, and by default lets it elect itself.</summary>
    internal Partition Open(PartitionSettings? settings = null, bool elect = true)
    {
        var partition = Host.OpenPartition(
            Group,
            new TopicPartition("orders", 0),
            [new Member(new NodeId(1), _directory.NodeUuid)],
            settings ?? new PartitionSettings()
        );
        if (elect)
            Flushes.FlushAll();
        return partition;
    }

    /// <summary>A batch of <paramref name="records"/> records; with a producer when an id is given.</summary>
    internal ProducedBatch Batch(
        int records = 1,
        long producerId = -1,
        short epoch = -1,
        int sequence = -1,
        int valueBytes = 100,
        long timestampMs = 1_700_000_000_000,
        long stepMs = 1
    )
    {
        var builder = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = producerId,
                ProducerEpoch = epoch,
                BaseSequence = sequence,
            }
        );
        var value = new byte[valueBytes];
        for (var i = 0; i < records; i++)
            builder.Append(timestampMs + (i * stepMs), "key"u8, value);
        return new ProducedBatch
        {
            Payload = builder.ToPayload(Payloads),
            RecordSpan = records,
            ProducerId = producerId,
            ProducerEpoch = epoch,
            BaseSequence = sequence,
        };
    }

    /// <summary>Reads the partition from the start, and returns the batch offsets.</summary>
    internal static List<long> ReadAll(Partition partition)
    {
        var offsets = new List<long>();
        var from = partition.Status.LogStartOffset;
        while (from < partition.Status.HighWatermark)
        {
            var read = partition.Read(from, 1, atLeastOne: true, onlyStable: false);
            if (read.Status == ReadStatus.NotInMemory)
                read = partition.ReadFromDisk(from, 1, atLeastOne: true, onlyStable: false);
            Assert.Equal(ReadStatus.Ok, read.Status);
            using var batches = read.Batches!;
            offsets.Add(batches.FirstOffset.Value);
            from = batches.EndOffset;
        }

        return offsets;
    }

    /// <summary>Durably marks the replica suspect, as a broker does on its first start after a power cut.</summary>
    internal void Distrust()
    {
        Assert.True(_journal.TryGet(Group, out var replica));
        _journal.Save(Group, replica with { Flags = replica.Flags | ReplicaFlags.Suspect });
        Flushes.FlushAll();
    }

    /// <summary>Shuts down cleanly.</summary>
    internal void Stop()
    {
        Host.Stop();
        Flushes.FlushAll();
        Dispose();
    }

    public void Dispose()
    {
        Host.Dispose();
        _journal.Dispose();
        _directory.Dispose();
    }

    internal sealed class FixedRandom : IRandom
    {
        public int Next(int exclusiveMax) => 0;
    }

    /// <summary>Gives every object its own name.</summary>
    private sealed class CountingRandom : IRandom
    {
        private int _count;

        public int Next(int exclusiveMax) => _count++ % exclusiveMax;
    }
}
