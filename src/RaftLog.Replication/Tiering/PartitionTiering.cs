using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Tiering.Uploads;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Node;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// A replica's tiered storage (ADR 0035): reads from the object store, and uploads while the replica leads. Members are
/// thread-safe unless noted.
/// </summary>
public sealed class PartitionTiering
{
    private const string NoStore =
        "This broker has no tiering.url, but the partition has evicted records to an object store.";

    private readonly PublishedPartition _partition;
    private readonly TieredLog _source;
    private readonly ILogTrimmer _trims;
    private readonly RemoteStorage? _storage;
    private readonly IIoScheduler _io;
    private readonly IRandom _random;
    private readonly ILogger _logger;
    private readonly EvictionCheck? _eviction;
    private volatile UploadScheduler? _uploads;

    internal PartitionTiering(
        PublishedPartition partition,
        TieredLog source,
        ILogTrimmer trims,
        RemoteStorage? storage,
        IIoScheduler io,
        IRandom random,
        ILogger logger
    )
    {
        (_partition, _source, _trims, _storage) = (partition, source, trims, storage);
        (_io, _random, _logger) = (io, random, storage?.Logger ?? logger);
        _eviction = storage is null ? null : new EvictionCheck(partition, source.Store, source.Remote, trims, storage);
    }

    /// <summary>True if some readable records are not on this broker's disk.</summary>
    public bool HasEvictedRecords => !Catalog.Rows.IsEmpty && _partition.Status.LogStartOffset < Store.FirstOffset;

    /// <summary>The current sizes, offsets and upload progress.</summary>
    public TieringStatus Status
    {
        get
        {
            var (catalog, status) = (Catalog, _partition.Status);
            var uploads = _uploads is { } known && status.IsLeader && known.Term == status.LeaderEpoch ? known : null;
            var lag = _partition.Settings.Tiering.Uploads ? uploads?.Lag : null;
            return new TieringStatus(
                catalog.Bytes,
                Offset.Max(status.LogStartOffset, Store.FirstOffset),
                catalog.Rows.IsEmpty ? null : catalog.End.Offset,
                lag,
                _storage is null && (HasEvictedRecords || catalog.LocalStart > status.LogStartOffset)
                    ? NoStore
                    : _eviction?.Problem ?? uploads?.Problem
            )
            {
                IsOverdue = lag > _storage?.Options.UploadInterval + TimeSpan.FromMinutes(1),
            };
        }
    }

    /// <summary>The state of the uploads; null unless this replica leads, and the partition uses the store.</summary>
    public UploadProgress? Progress => CurrentUploads()?.Progress;

    /// <summary>On the leader, the offsets whose objects are lost. The ends are exclusive.</summary>
    public IEnumerable<(Offset Start, Offset End)> LostOffsets =>
        CurrentUploads()?.Audit.Lost.Select(static each => (each.Row.Start.Offset, each.Row.End.Offset)) ?? [];

    internal RemoteCatalog Catalog => _source.Remote.Catalog;

    /// <summary>The terms of all readable offsets, including evicted offsets.</summary>
    internal EpochTable Epochs => HasEvictedRecords ? Catalog.EpochsWith(Store.Epochs) : Store.Epochs;

    private PartitionLog Store => _source.Store;

    private RemoteReader Reader => new(_storage ?? throw new ObjectStoreException(NoStore), _partition.Id, Catalog);

    /// <summary>
    /// Repeats a read that returned <see cref="ReadStatus.Remote"/>, from the object store. Never blocks, and completes
    /// synchronously if the batches are cached. A failure of the store gives <see cref="ReadStatus.StorageError"/>,
    /// or <see cref="ReadStatus.NotLeader"/> on a follower.
    /// </summary>
    /// <inheritdoc cref="PartitionReader.Read" path="/param"/>
    public async Task<PartitionRead> ReadAsync(Offset from, int bytesMax, bool atLeastOne, bool onlyStable)
    {
        var status = _partition.Status;
        var (outcome, batches) = (ReadStatus.Ok, default(BatchLease));
        try
        {
            var end = onlyStable ? status.LastStableOffset : status.HighWatermark;
            (batches, var aborted) = await Reader.ReadAsync(from, end, bytesMax, atLeastOne);
            status = status with { Aborted = aborted };
        }
        catch (ObjectStoreException e)
        {
            if (e.IsBadObject)
                CurrentUploads()?.Audit.Suspect(from);

            // The store's client has already logged an outage.
            if (status.IsLeader && _storage?.Client.Failure is null && from >= _partition.Status.LogStartOffset)
                TieringLog.ReadFailed(_logger, _partition.Name, from, e.Message);

            // A follower may lack the newest catalog, or a route to the store. Its consumer returns to the leader.
            outcome = status.IsLeader ? ReadStatus.StorageError : ReadStatus.NotLeader;
        }

        if (from >= _partition.Status.LogStartOffset)
            return new PartitionRead(outcome, status, batches);
        batches?.Dispose();
        return new PartitionRead(ReadStatus.OffsetOutOfRange, _partition.Status, null);
    }

    /// <summary>Describes the segment or object of a readable offset. Never reads the store.</summary>
    public RecordExpiry ExpiryOf(Offset offset) => RecordExpiry.Of(offset, Catalog, Store.SegmentBoundaries);

    /// <summary>
    /// Reports a consumer's position to the cache. Returns true if its next block has been downloaded.
    /// </summary>
    public bool AdvanceTo(Offset from) => _storage?.Cache.AdvanceTo(_partition.Id, from) == true;

    /// <summary>
    /// Finds the first evicted record at or after a timestamp. Search the local log first, so that a concurrent
    /// eviction hides no record. A result takes precedence over the local result.
    /// </summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task<TimestampLookup?> FindByTimestampAsync(long timestampMs) =>
        Describe(await Reader.FindFirstAsync(timestampMs, _partition.Status.LogStartOffset, Store.FirstOffset));

    /// <summary>
    /// Finds the first evicted record with the largest timestamp, unless the local maximum is larger.
    /// </summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task<TimestampLookup?> FindMaxTimestampAsync(long localMaxMs) =>
        Describe(await Reader.FindMaxAsync(localMaxMs, _partition.Status.LogStartOffset, Store.FirstOffset));

    /// <summary>
    /// Uploads all committed records and a manifest now, and compares the object store with them. Returns null, or the
    /// reason that a restore would lack records.
    /// </summary>
    public Task<string?> BackUpAsync(BackupCheck? check = null) =>
        CurrentUploads() is { } uploads ? uploads.Checks.RunAsync(check ?? new BackupCheck())
        : _partition.Settings.Tiering.Uploads
            ? Task.FromResult<string?>("The partition's leader is not ready to upload.")
        : Task.FromResult<string?>(null);

    /// <summary>Starts due work. Called by maintenance.</summary>
    internal void Tick(bool isDiskLow)
    {
        if (_source.Remote.HasPendingEviction)
            _trims.PostDropSegments();
        _eviction?.Tick();
        CurrentUploads()?.Tick(isDiskLow);
    }

    /// <summary>
    /// Returns the scheduler of the term that this replica leads; null if there is nothing to manage.
    /// </summary>
    private UploadScheduler? CurrentUploads()
    {
        var (known, status) = (_uploads, _partition.Status);
        if (_storage?.BackupId is not { } backupId || !status.CanServe)
            return null;
        if (known?.Term == status.LeaderEpoch)
            return known;
        if (!_partition.Settings.Tiering.Uploads && !_source.Remote.IsUsed)
            return null;

        // A term must have only one scheduler. The commands of an earlier term's scheduler fail.
        var created = new UploadScheduler(
            new LeaderTerm(_partition, _source, _trims, _storage, _io, _random, backupId, status.LeaderEpoch)
        );
        return Interlocked.CompareExchange(ref _uploads, created, known) == known ? created : _uploads;
    }

    private TimestampLookup? Describe(FoundRecord? found) =>
        found is { } record ? new TimestampLookup(record.Offset, record.TimestampMs, Epochs.At(record.Offset)) : null;

    /// <inheritdoc cref="EntryFetcher.ReadFromStore"/>
    internal Task<EntryBlock?>? ReadEntriesAsync(LogCorruption range, Offset cleanedEnd) =>
        _storage is not null && range.Index < Catalog.End.Index && Catalog.CleanedEnd >= cleanedEnd
            ? Reader.ReadEntriesAsync(range.Index, range.NextIndex)
            : null;
}
