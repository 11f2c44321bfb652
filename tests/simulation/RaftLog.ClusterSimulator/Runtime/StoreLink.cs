using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>One process's connection to an object store.</summary>
/// <param name="store">Responds at once.</param>
/// <param name="process">A request that is on its way ends with this process.</param>
/// <param name="nextLatency">Returns the time that a request takes, or null during an outage.</param>
internal sealed class StoreLink(IObjectStore store, SimulatedProcess process, Func<TimeSpan?> nextLatency)
    : IObjectStore
{
    /// <summary>A value for <c>tiering.url</c>. No broker opens it.</summary>
    internal const string Url = "file:///simulated";

    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await TravelAsync();
        await store.PutAsync(key, content, cancellationToken);
    }

    public async Task ReadAsync(
        string key,
        long position,
        Memory<byte> destination,
        CancellationToken cancellationToken
    )
    {
        await TravelAsync();
        await store.ReadAsync(key, position, destination, cancellationToken);
    }

    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        await TravelAsync();
        return
        [
            .. (await store.ListAsync(folder, cancellationToken)).OrderBy(
                static each => each.Name,
                StringComparer.Ordinal
            ),
        ];
    }

    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        await TravelAsync();
        await store.DeleteAsync(key, cancellationToken);
    }

    private Task TravelAsync() =>
        nextLatency() is { } latency
            ? process.DelayAsync(latency)
            : Task.FromException(new ObjectStoreException("The object store is unreachable."));
}
