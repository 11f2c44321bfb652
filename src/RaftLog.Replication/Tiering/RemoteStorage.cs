using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>The object store, cache and upload buffers that a broker's partitions share. Thread-safe.</summary>
/// <remarks>
/// Tiering code never uses <c>Task.Run</c> or <c>ConfigureAwait(false)</c>. The simulator can therefore run it
/// deterministically, on a synchronization context.
/// </remarks>
public sealed class RemoteStorage : IDisposable
{
    private const int CyclesMax = 16;
    private const int ChecksumScansMax = 8;

    private static readonly TimeSpan IdleBufferLifetime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ProbeDelayMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProbeDelayMax = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentStack<ObjectWriter> _idleWriters = new();
    private readonly AsyncSlots _uploads;
    private readonly IObjectStore _store;
    private readonly NodeId _node;

    private long _lastUpload;
    private Task? _probe;
    private (int Count, long Timestamp) _probeFailures;
    private volatile bool _hasProbeRead;

    /// <summary>Takes ownership of the store. Sends no request yet.</summary>
    public RemoteStorage(
        IObjectStore store,
        RemoteStorageOptions options,
        NodeId node,
        TimeProvider time,
        ILogger logger
    )
    {
        (_store, Options, _node, Time, Logger) = (store, options, node, time, logger);
        Client = new ObjectStoreClient(store, options.RequestTimeout, time, logger, _stopping.Token);
        Cache = new RemoteCache(options, time);
        _uploads = new AsyncSlots(options.ConcurrentUploads);
    }

    /// <summary>The sizes and intervals.</summary>
    public RemoteStorageOptions Options { get; }

    /// <summary>Sends requests to the store.</summary>
    public ObjectStoreClient Client { get; }

    /// <summary>The logger for tiered storage.</summary>
    public ILogger Logger { get; }

    /// <summary>The cluster's folder in the store. Nothing is written until the controller has chosen it.</summary>
    public string? BackupId { get; set; }

    /// <summary>The owner of that folder. The default assumes that no other history uses the store.</summary>
    public IBackupFolder Folder { get; set; } = new UnsharedFolder();

    /// <summary>The memory that the read cache uses.</summary>
    public long CachedBytes => Cache.Bytes;

    /// <summary>
    /// False while reads fail for the last probe too. Otherwise only some objects are unreadable, as archived ones are.
    /// </summary>
    internal bool AcceptsReads => Client.AcceptsReads || _hasProbeRead;

    internal TimeProvider Time { get; }

    internal RemoteCache Cache { get; }

    /// <summary>Limits the number of partitions that work on the store at a time.</summary>
    internal AsyncSlots Cycles { get; } = new(CyclesMax);

    /// <summary>
    /// Limits the number of replicas that verify objects at a time. Evictions do not wait for uploads.
    /// </summary>
    internal AsyncSlots EvictionChecks { get; } = new(CyclesMax);

    /// <summary>Limits the number of partitions whose objects a backup reads at a time.</summary>
    internal AsyncSlots ChecksumScans { get; } = new(ChecksumScansMax);

    /// <summary>Fails all running and later requests.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        (_store as IDisposable)?.Dispose();
    }

    /// <summary>
    /// Releases idle memory, and tests the store at startup and during an outage. Called by maintenance.
    /// </summary>
    internal void Tick()
    {
        Cache.RemoveIdle();
        if (Time.GetElapsedTime(Volatile.Read(ref _lastUpload)) > IdleBufferLifetime)
            _idleWriters.Clear();
        if (
            BackupId is not { } id
            || _probe is { IsCompleted: false }
            || (_probe is not null && _probeFailures.Count == 0 && Client.Failure is null)
        )
            return;
        if (
            Time.GetElapsedTime(_probeFailures.Timestamp)
            >= ExponentialBackoff.Delay(ProbeDelayMin, ProbeDelayMax, _probeFailures.Count)
        )
            _probe = ProbeAsync($"{id}/probes/");
    }

    /// <summary>Lends an upload buffer, as soon as one is free.</summary>
    internal async Task<T> WithWriterAsync<T>(Func<ObjectWriter, Task<T>> upload)
    {
        using var slot = await _uploads.TakeAsync();
        var writer = _idleWriters.TryPop(out var idle) ? idle : new ObjectWriter(Options);
        try
        {
            return await upload(writer.Reset());
        }
        finally
        {
            Volatile.Write(ref _lastUpload, Time.GetTimestamp());
            _idleWriters.Push(writer);
        }
    }

    /// <summary>
    /// Sends one small request of each type, and checks the responses. Partitions therefore need not build objects to
    /// detect a recovery.
    /// </summary>
    private async Task ProbeAsync(string folder)
    {
        await Task.Yield();
        var (key, content, hasRead) = (folder + _node, "0123456789"u8.ToArray(), false);
        try
        {
            const int Position = 3;
            await Client.PutAsync(key, content);
            await Client.ReadBackAsync(key, Position, content.AsMemory(Position..^Position));
            hasRead = true;
            if (!(await Client.ListAsync(folder)).Contains(new StoredObject($"{_node}", content.Length)))
                throw ObjectStoreException.BrokenContract($"accepted object {key}, but does not list it with its size");
            await Client.DeleteAsync(key);
            Client.SetProbeFailure(null);
            _probeFailures = default;
        }
        catch (ObjectStoreException e)
        {
            if (e.IsPermanent)
                Client.SetProbeFailure(e.Message);
            _probeFailures = (_probeFailures.Count + 1, Time.GetTimestamp());
        }

        _hasProbeRead = hasRead;
    }

    private sealed class UnsharedFolder : IBackupFolder
    {
        public Task<BackupHistories> ConfirmAsync(string backupId, TimeSpan? ageMax = null) =>
            Task.FromResult(new BackupHistories(new BackupHistory(backupId), [], 0));

        public void EndLease() { }

        public Task ReportConflictAsync(string backupId) => Task.CompletedTask;

        public bool Detaches(Guid topic) => false;
    }
}
