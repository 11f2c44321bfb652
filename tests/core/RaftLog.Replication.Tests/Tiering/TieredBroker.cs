using Microsoft.Extensions.Logging;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

/// <summary>
/// A <see cref="Tests.Broker"/> with an object store. Its asynchronous work runs on the test's thread.
/// </summary>
internal sealed class TieredBroker : SynchronizationContext, IDisposable
{
    private readonly SynchronizationContext? _outer = Current;
    private readonly Queue<Action> _due = new();

    internal TieredBroker(
        MemoryObjectStore? store = null,
        string backupId = "a",
        RemoteStorageOptions? options = null,
        SimulatedDisk? disk = null,
        long freeDiskBytesMin = 0
    )
    {
        SetSynchronizationContext(this);
        Folder = new TestFolder(backupId);
        (Store, Disk) = (store ?? new(), disk ?? new(1));
        Broker = new Broker(
            Disk,
            new ReplicationOptions
            {
                FreeDiskBytesMin = freeDiskBytesMin,
                DrainRoundsMax = int.MaxValue,
                Cleaner = new() { Interval = TimeSpan.Zero },
                RetentionInterval = TimeSpan.FromSeconds(1),
            },
            time =>
                Storage = new RemoteStorage(
                    new FaultyStore(Store, this),
                    options ?? Small,
                    new NodeId(1),
                    time,
                    new Logger(Events)
                )
                {
                    BackupId = backupId,
                    Folder = Folder,
                }
        );
    }

    internal static RemoteStorageOptions Small { get; } =
        new()
        {
            ObjectBytes = 4000,
            BlockBytes = 1000,
            CacheBytes = 30_000,
            PageRows = 2,
            UploadInterval = TimeSpan.FromSeconds(5),
            DeleteDelay = TimeSpan.FromSeconds(10),
        };

    internal static PartitionSettings Evicting { get; } =
        new()
        {
            SegmentBytes = 3000,
            RetentionMs = -1,
            Tiering = new() { Uploads = true, LocalRetentionBytes = 0 },
        };

    internal MemoryObjectStore Store { get; }

    /// <summary>The keys that the store refuses to return.</summary>
    internal HashSet<string> Archived { get; } = [];

    /// <summary>True if the store returns an object's first bytes for every range.</summary>
    internal bool IgnoresRanges { get; set; }

    internal TestFolder Folder { get; }

    /// <summary>The names of the events that tiered storage has logged.</summary>
    internal List<string?> Events { get; } = [];

    internal SimulatedDisk Disk { get; }

    internal Broker Broker { get; }

    internal RemoteStorage Storage { get; private set; } = null!;

    internal Partition Partition => Broker.Host.Partitions.Single();

    internal List<string> DataKeys =>
        [
            .. Store
                .Objects.Keys.Where(static key => key.EndsWith(".log", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];

    public override void Post(SendOrPostCallback d, object? state) => _due.Enqueue(() => d(state));

    public void Dispose()
    {
        Broker.Stop();
        SetSynchronizationContext(_outer);
    }

    internal TieredBroker Open(PartitionSettings? settings = null)
    {
        Broker.Open(settings ?? Evicting);
        return this;
    }

    /// <summary>Restores and opens the partition from backup "a".</summary>
    internal TieredBroker Restore(PartitionSettings settings)
    {
        Assert.Null(TryRestore(settings));
        return Open(settings);
    }

    /// <summary>Returns the reason why the restore has failed, or null.</summary>
    internal Exception? TryRestore(PartitionSettings settings)
    {
        var backup = Finish(new RestorePoints(Storage, "a", Broker.Group).FindAsync([]))!;
        backup = Finish(backup.CopyToAsync(Folder.Own.Id, Broker.Group.TopicId, nowMs: 1, nonce: 1));
        var restore = Broker.Host.Restorer.RestoreAsync(
            backup,
            new("orders", 0),
            settings,
            downloads: settings.Compaction is not null,
            appended: []
        );
        Settle();
        Assert.True(restore.IsCompleted);
        return restore.Exception?.InnerException;
    }

    internal void Settle()
    {
        for (Broker.Flushes.FlushAll(); _due.TryDequeue(out var next); Broker.Flushes.FlushAll())
            next();
    }

    internal void Pass(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            Broker.Time.Advance(TimeSpan.FromSeconds(1));
            Settle();
        }
    }

    internal T Finish<T>(Task<T> task)
    {
        Settle();
        for (var i = 0; i < 100 && !task.IsCompleted; i++)
            Pass(1);
        Assert.True(task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    internal void Produce(int count, Func<int, long>? timestampMs = null, byte key = 0, bool isTombstone = false)
    {
        for (var i = 0; i < count; i++)
        {
            var batch = new RecordBatchBuilder(new RecordBatchOptions()).Append(
                timestampMs?.Invoke(i) ?? Broker.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                new NullableBytes([key]),
                isTombstone ? NullableBytes.Null : new NullableBytes(new byte[300])
            );
            Partition.Produce(
                new ProducedBatch
                {
                    Payload = batch.ToPayload(Broker.Payloads),
                    RecordSpan = 1,
                    ProducerId = -1,
                    ProducerEpoch = -1,
                    BaseSequence = -1,
                },
                AckLevel.None,
                null,
                0
            );
        }

        Settle();
    }

    internal PartitionRead Read(long from) =>
        Partition.ReadFromDisk(new Offset(from), 2000, atLeastOne: true, onlyStable: true)
            is { Status: not ReadStatus.Remote } local
            ? local
            : Finish(Partition.Tiering.ReadAsync(new Offset(from), 2000, atLeastOne: true, onlyStable: true));

    /// <summary>Returns the offsets of the batches that a read_committed consumer gets.</summary>
    internal List<int> ReadAll()
    {
        List<int> offsets = [];
        for (var next = Partition.Status.LogStartOffset; next < Partition.Status.LastStableOffset; )
        {
            var read = Read(next.Value);
            Assert.Equal(ReadStatus.Ok, read.Status);
            using var batches = read.Batches!;
            var aborted = new Replication.Transactions.AbortedTransactions(read.ListAborted());
            foreach (var batch in batches.Batches)
            {
                Assert.True(RecordBatch.HasValidCrc(batch.Span));
                if (
                    new RecordBatchHeader(batch.Span) is { IsControl: false, RecordsCount: > 0 } header
                    && !aborted.Contains(header.ProducerId, header.BaseOffset)
                )
                    offsets.Add((int)header.BaseOffset.Value);
            }

            next = batches.EndOffset;
        }

        return offsets;
    }

    internal void FailStore(Func<ObjectOperation, bool> fails) =>
        Store.Intercept = (operation, effect, _) =>
        {
            if (fails(operation))
                throw new ObjectStoreException("Down.");
            effect();
            return Task.CompletedTask;
        };

    private sealed class FaultyStore(MemoryObjectStore inner, TieredBroker faults) : IObjectStore
    {
        public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            inner.PutAsync(key, content, cancellationToken);

        public Task ReadAsync(
            string key,
            long position,
            Memory<byte> destination,
            CancellationToken cancellationToken
        ) =>
            faults.Archived.Contains(key)
                ? Task.FromException(new ObjectStoreException("Archived.") { IsPermanent = true })
                : inner.ReadAsync(key, faults.IgnoresRanges ? 0 : position, destination, cancellationToken);

        public Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken) =>
            inner.ListAsync(folder, cancellationToken);

        public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
            inner.DeleteAsync(key, cancellationToken);
    }

    private sealed class Logger(List<string?> events) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => events.Add(eventId.Name);
    }
}
