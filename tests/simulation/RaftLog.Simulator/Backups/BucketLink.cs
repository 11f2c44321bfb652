using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Simulator.Backups;

/// <summary>
/// One broker's connection to the bucket. Requests take a few milliseconds, and fail during an outage.
/// </summary>
internal sealed class BucketLink(Bucket bucket, ModelCluster cluster, BrokerProcess process, DeterministicRandom random)
    : IObjectStore
{
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await TravelAsync();
        bucket.Put(key, content.ToArray(), cluster.Name);
        if (Bucket.Is(key, ".history"))
            cluster.Published(Bucket.FolderOf(key));
    }

    public async Task ReadAsync(
        string key,
        long position,
        Memory<byte> destination,
        CancellationToken cancellationToken
    )
    {
        await TravelAsync();
        await bucket.Store.ReadAsync(key, position, destination, cancellationToken);
    }

    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        await TravelAsync();
        return await bucket.Store.ListAsync(folder, cancellationToken);
    }

    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        await TravelAsync();
        bucket.Delete(key, cluster.Name);
    }

    private Task TravelAsync()
    {
        if (--cluster.RequestsUntilOutage < 0)
            return Task.FromException(new ObjectStoreException("The object store is unreachable."));
        var latency = TimeSpan.FromMilliseconds(random.Next(3));
        if (latency == TimeSpan.Zero)
            return Task.CompletedTask;
        var arrival = new TaskCompletionSource();
        bucket.Loop.Add(new(process, arrival.SetResult), latency);
        return arrival.Task;
    }
}
