using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// Sends a broker's requests to the object store, with retries, timeouts and counters, and logs outages. Thread-safe.
/// </summary>
/// <remarks>
/// This is the only place that retries a single request. A request that still fails, or fails permanently, begins an
/// outage. During an outage, requests of that type get one attempt, so that their callers fail fast.
/// Requests throw <see cref="ObjectStoreException"/>, also after <paramref name="stopping"/> is cancelled.
/// </remarks>
public sealed class ObjectStoreClient(
    IObjectStore store,
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
)
{
    private const int Operations = 4;
    private const int ProbeSlot = Operations;
    private const int Attempts = 7;
    private const int TimeoutsMax = 2;
    private const int ReadAttempts = 3;
    private const double BytesPerTimeout = 2 << 20;
    private const int ListingTimeouts = 12;
    private const int EnvelopeBytesMax = 256 << 20;

    private readonly Lock _lock = new();
    private readonly (long Requests, long Failures, long Bytes)[] _counts = new (long, long, long)[Operations];
    private readonly string?[] _failures = new string?[Operations + 1];
    private readonly RequestDeadlines _deadlines = new(time);
    private long _checksumFailures;
    private long _retries;

    /// <summary>
    /// The cause of the current outage; null if the last request of each type reached the store, and the last probe
    /// found no fault.
    /// </summary>
    public string? Failure => Array.Find(_failures, static failure => failure is not null);

    /// <summary>The number of reads that returned corrupt bytes.</summary>
    public long ChecksumFailures => Volatile.Read(ref _checksumFailures);

    internal bool AcceptsUploads => _failures[(int)ObjectOperation.Put] is null;

    internal bool AcceptsReads => _failures[(int)ObjectOperation.Get] is null;

    /// <summary>Returns the totals since the broker started. Each attempt counts as a request.</summary>
    public (long Requests, long Failures, long Bytes) CountsOf(ObjectOperation operation)
    {
        lock (_lock)
            return _counts[(int)operation];
    }

    /// <inheritdoc cref="IObjectStore.PutAsync"/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content) =>
        SendAsync(ObjectOperation.Put, content.Length, token => store.PutAsync(key, content, token));

    /// <inheritdoc cref="IObjectStore.DeleteAsync"/>
    public Task DeleteAsync(string key) => SendAsync(ObjectOperation.Delete, 0, token => store.DeleteAsync(key, token));

    /// <summary>Lists the direct children of a folder, sorted by name.</summary>
    public async Task<List<StoredObject>> ListAsync(string folder)
    {
        IReadOnlyList<StoredObject> children = [];
        await SendAsync(ObjectOperation.List, 0, async token => children = await store.ListAsync(folder, token));
        return [.. children.OrderBy(static child => child.Name, StringComparer.Ordinal)];
    }

    /// <summary>Reads and verifies an object that is one <see cref="RemoteFormat"/> envelope.</summary>
    public async Task<byte[]> ReadEnvelopeAsync(string folder, StoredObject stored)
    {
        if (stored.Bytes is <= 0 or > EnvelopeBytesMax)
            throw ObjectStoreException.Corrupt(folder + stored.Name);
        var bytes = new byte[stored.Bytes];
        await ReadAsync(folder + stored.Name, 0, bytes, RemoteFormat.IsIntact);
        return bytes;
    }

    /// <summary>Reads the last intact envelope of a sorted listing; null if there is none.</summary>
    /// <param name="folder">The listed folder.</param>
    /// <param name="versions">The versions of one structure, oldest first.</param>
    /// <param name="problems">Receives a sentence for each newer version that is corrupt.</param>
    public async Task<(StoredObject Stored, byte[] Bytes)?> ReadNewestAsync(
        string folder,
        IEnumerable<StoredObject> versions,
        ICollection<string> problems
    )
    {
        foreach (var version in versions.Reverse())
        {
            try
            {
                return (version, await ReadEnvelopeAsync(folder, version));
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                problems.Add(e.Message);
            }
        }

        return null;
    }

    /// <summary>
    /// Reads a range. A CRC mismatch is retried, because the bytes may have been corrupted in transit.
    /// </summary>
    internal async Task ReadAsync(
        string key,
        long position,
        Memory<byte> destination,
        Func<ReadOnlySpan<byte>, bool> isIntact
    )
    {
        for (var attempt = 0; attempt < ReadAttempts; attempt++)
        {
            await SendAsync(ObjectOperation.Get, destination.Length, token =>
                store.ReadAsync(key, position, destination, token)
            );
            if (isIntact(destination.Span))
                return;
            Interlocked.Increment(ref _checksumFailures);
        }

        throw ObjectStoreException.Corrupt(key);
    }

    /// <summary>Reads a range of an object that was just uploaded. Any difference is a fault of the store.</summary>
    public async Task ReadBackAsync(string key, long position, ReadOnlyMemory<byte> expected)
    {
        try
        {
            await ReadAsync(key, position, new byte[expected.Length], bytes => bytes.SequenceEqual(expected.Span));
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            throw ObjectStoreException.BrokenContract($"accepted object {key}, but does not return its bytes");
        }
    }

    /// <summary>Begins or ends an outage that the success of other requests does not end.</summary>
    internal void SetProbeFailure(string? cause) => SetOutage(ProbeSlot, cause);

    private async Task SendAsync(ObjectOperation operation, int bytes, Func<CancellationToken, Task> request)
    {
        // Socket buffers hide the progress of an upload's last bytes, and a directory reports no progress at all.
        var limit = timeout * (operation == ObjectOperation.List ? ListingTimeouts : 1 + (bytes / BytesPerTimeout));
        var attempts = _failures[(int)operation] is null ? Attempts : 1;
        for (
            var (attempt, timeouts) = (1, 0);
            await TrySendAsync(operation, bytes, request, limit) is { } failure;
            attempt++
        )
        {
            timeouts += failure.InnerException is OperationCanceledException ? 1 : 0;
            if (failure.IsPermanent || attempt == attempts || timeouts == TimeoutsMax)
            {
                SetOutage((int)operation, failure.IsBadObject ? null : failure.Message);
                throw failure;
            }

            await Task.Delay(BackoffAfter(attempt), time, stopping)
                .ConfigureAwait(
                    ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing
                );
        }

        SetOutage((int)operation, cause: null);
    }

    /// <summary>Makes one attempt. Returns its failure, or null.</summary>
    private async Task<ObjectStoreException?> TrySendAsync(
        ObjectOperation operation,
        int bytes,
        Func<CancellationToken, Task> request,
        TimeSpan limit
    )
    {
        try
        {
            await _deadlines.RunAsync(request, limit, stopping);
            Count(operation, bytes, failures: 0);
            return null;
        }
        catch (Exception e) when (e is ObjectStoreException or OperationCanceledException)
        {
            if (stopping.IsCancellationRequested)
                throw new ObjectStoreException("The broker is stopping.", e);
            Count(operation, bytes: 0, failures: 1);
            return e as ObjectStoreException
                ?? new ObjectStoreException(
                    $"The object store did not respond within {limit.TotalSeconds:0.#} s. Check tiering.endpoint and the network.",
                    e
                );
        }
    }

    /// <summary>
    /// Returns a delay that doubles, from 50 ms with the default timeout. The jitter of up to half comes from a
    /// counter, which spreads requests that failed together, and keeps the simulator deterministic.
    /// </summary>
    private TimeSpan BackoffAfter(int attempt) =>
        ExponentialBackoff.Delay(timeout / 200, timeout, attempt)
        * (1 - (Interlocked.Increment(ref _retries) * 7 % 16 / 32.0));

    private void Count(ObjectOperation operation, int bytes, int failures)
    {
        lock (_lock)
        {
            ref var counts = ref _counts[(int)operation];
            counts = (counts.Requests + 1, counts.Failures + failures, counts.Bytes + bytes);
        }
    }

    private void SetOutage(int slot, string? cause)
    {
        string? before,
            after;
        lock (_lock)
        {
            before = Failure;
            _failures[slot] = cause;
            after = Failure;
        }

        if (before is null && after is not null)
            TieringLog.StoreFailed(logger, after);
        else if (before is not null && after is null)
            TieringLog.StoreRecovered(logger);
    }
}
