using Microsoft.AspNetCore.Http;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>
/// The responses to lookups by id. An expired entry is kept for outages, because an id keeps its meaning until a
/// permanent deletion. Thread-safe.
/// </summary>
internal sealed class LookupCache(TimeProvider time)
{
    private const int BytesMax = 8 << 20;

    /// <summary>The time for which an entry is used without asking the leader about a permanent deletion.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly BoundedCache<string, Entry> _entries = new(BytesMax);

    /// <summary>Returns null if the response is not cached, or if the client may not read its subject.</summary>
    internal (RegistryResponse Response, bool IsExpired)? Find(RegistryRequest request, SubjectAccess access) =>
        HttpMethods.IsGet(request.Method)
        && _entries.Find(KeyOf(request)) is { Response.CacheFor: { } subject } entry
        && access.CanRead(subject)
            ? (entry.Response, time.GetElapsedTime(entry.Timestamp) >= Lifetime)
            : null;

    /// <summary>Sends a request, and stores or removes its entry according to the response.</summary>
    internal async Task<RegistryResponse> UpdateAsync(RegistryRequest request, Func<Task<RegistryResponse>> send)
    {
        var (key, started) = (KeyOf(request), time.GetTimestamp());
        var response = await send();
        if (response.CacheFor is not null)
            _entries.Set(key, new(response, started), key.Length + response.Body.Length);
        else if (response.Status == StatusCodes.Status404NotFound)
            _entries.Remove(key);
        return response;
    }

    /// <summary>Omits the parameters that do not affect the response, so that clients share an entry.</summary>
    private static string KeyOf(RegistryRequest request) =>
        $"{request.Path}?{request.Flag("fetchMaxId")}&{request.Query("format")}";

    private sealed record Entry(RegistryResponse Response, long Timestamp);
}
