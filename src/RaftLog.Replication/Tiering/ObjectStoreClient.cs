using Microsoft.Extensions.Logging;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// Sends a broker's requests to the object store, with timeouts and counters, and logs outages. Thread-safe.
/// </summary>
/// <remarks>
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
    private const int ReadAttempts = 3;
    private const double BytesPerTimeout = 2 << 20;
    private const int ListingTimeouts = 12;
    private const int EnvelopeBytesMax = 256 << 20;

    private readonly Lock _lock = new();
    private readonly (long Requests, long Failures, long Bytes)[] _counts = new (long, long, long)[Operations];
    private readonly string?[] _failures = new string?[Operations];
    private long _checksumFailures;

    /// <summary>The cause of the current outage; null if the last request of each type reached the store.</summary>
    public string? Failure => Array.Find(_failures, static failure => failure is not null);

    /// <summary>The number of reads that returned corrupt bytes.</summary>
    public long ChecksumFailures => Volatile.Read(ref _checksumFailures);

    internal bool AcceptsUploads => _failures[(int)ObjectOperation.Put] is null;

    internal bool AcceptsReads => _failures[(int)ObjectOperation.Get] is null;

    /// <summary>Returns the totals since the broker started.</summary>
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

    private async Task SendAsync(ObjectOperation operation, int bytes, Func<CancellationToken, Task> request)
    {
        var limit = timeout * (operation == ObjectOperation.List ? ListingTimeouts : 1 + (bytes / BytesPerTimeout));
        using var deadline = new CancellationTokenSource(limit, time);
        using var stop = stopping.Register(deadline.Cancel);
        try
        {
            deadline.Token.ThrowIfCancellationRequested();
            await request(deadline.Token);
            Count(operation, bytes, failure: null);
        }
        catch (Exception e) when (e is ObjectStoreException or OperationCanceledException)
        {
            if (stopping.IsCancellationRequested)
                throw new ObjectStoreException("The broker is stopping.", e);
            var failure =
                e as ObjectStoreException
                ?? new ObjectStoreException(
                    $"The object store did not respond within {limit.TotalSeconds:0.#} s. Check tiering.endpoint and the network.",
                    e
                );
            Count(operation, 0, failure);
            throw failure;
        }
    }

    private void Count(ObjectOperation operation, int bytes, ObjectStoreException? failure)
    {
        string? before,
            after;
        lock (_lock)
        {
            ref var counts = ref _counts[(int)operation];
            counts = (counts.Requests + 1, counts.Failures + (failure is null ? 0 : 1), counts.Bytes + bytes);
            before = Failure;
            _failures[(int)operation] = failure is { IsBadObject: false } ? failure.Message : null;
            after = Failure;
        }

        if (before is null && after is not null)
            TieringLog.StoreFailed(logger, after);
        else if (before is not null && after is null)
            TieringLog.StoreRecovered(logger);
    }
}
