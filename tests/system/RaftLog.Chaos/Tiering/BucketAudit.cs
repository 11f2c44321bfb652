using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Chaos.Tiering;

/// <summary>Verifies a whole backup, and reports as orphans the objects that the verification did not read.</summary>
internal sealed class BucketAudit(IObjectStore store) : IObjectStore
{
    private readonly HashSet<string> _read = [];

    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken)
    {
        _read.Add(key);
        return store.ReadAsync(key, position, destination, cancellationToken);
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken) =>
        store.ListAsync(folder, cancellationToken);

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task DeleteAsync(string key, CancellationToken cancellationToken) => throw new NotSupportedException();

    /// <param name="backup">The backup's contents, from the admin API.</param>
    internal async Task<List<string>> RunAsync(JsonElement backup)
    {
        using var storage = new RemoteStorage(this, new(), default, TimeProvider.System, NullLogger.Instance);
        var (id, findings) = (backup.GetProperty("id").ToString(), new List<string>());
        foreach (var partition in backup.GetProperty("partitions").EnumerateArray())
        {
            if (
                KafkaUuid.TryParse(partition.GetProperty("topicId").GetString(), out var topic)
                && await new RestorePoints(
                    storage,
                    id,
                    new(topic, partition.GetProperty("partition").GetInt32())
                ).FindAsync(findings)
                    is { } found
            )
                await found.VerifyAsync(Offset.Zero, static () => true, findings);
        }

        await AddOrphansAsync(RemoteKeys.TopicsFolder(id), findings);
        return findings;
    }

    private async Task AddOrphansAsync(string folder, List<string> findings)
    {
        foreach (var child in await store.ListAsync(folder, CancellationToken.None))
        {
            if (child.IsFolder)
                await AddOrphansAsync(folder + child.Name, findings);
            else if (!_read.Contains(folder + child.Name))
                findings.Add($"{folder}{child.Name} is an orphan.");
        }
    }
}
