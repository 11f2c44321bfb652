using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Records;
using RaftLog.Server.KafkaApi.Produce;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>
/// The schema ids of the subjects that the broker validates records against. An old entry is used while it is
/// refreshed, so an outage of the registry does not stop producers whose schemas are known.
/// </summary>
internal sealed class SubjectIdCache(RegistryService registry, TimeProvider time, ILogger logger) : ISubjectIds
{
    private const int BytesPerId = 48;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    private readonly BoundedCache<string, Entry> _entries = new(16 << 20);
    private readonly ConcurrentDictionary<string, bool> _refreshing = new();

    public IReadOnlySet<SchemaId>? Cached(string subject)
    {
        var entry = _entries.Find(subject);
        if (
            entry is not null
            && time.GetElapsedTime(entry.Timestamp) > RefreshInterval
            && _refreshing.TryAdd(subject, true)
        )
            _ = RefreshAsync(subject);
        return entry?.Ids;
    }

    public async Task<IReadOnlySet<SchemaId>?> FetchAsync(string subject)
    {
        var started = time.GetTimestamp();
        var response = await registry.SendAsync(
            new(HttpMethods.Get, $"/subjects/{Uri.EscapeDataString(subject)}/ids", Sender: null),
            CancellationToken.None
        );
        if (response.Status != StatusCodes.Status200OK)
        {
            RegistryLog.IdsUnavailable(logger, subject, response.Json.GetProperty("message").ToString());
            return null;
        }

        var ids = response
            .Json.EnumerateArray()
            .SelectMany(static each =>
                new SchemaId[] { new(each.GetProperty("id").GetInt32()), new(0, each.GetProperty("guid").GetGuid()) }
            )
            .ToHashSet();
        return _entries.Set(subject, new(ids, started), (long)ids.Count * BytesPerId).Ids;
    }

    private async Task RefreshAsync(string subject)
    {
        await FetchAsync(subject);
        _refreshing.TryRemove(subject, out _);
    }

    private sealed record Entry(HashSet<SchemaId> Ids, long Timestamp);
}
