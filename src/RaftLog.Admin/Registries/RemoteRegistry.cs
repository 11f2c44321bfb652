using System.Text.Json;

namespace RaftLog.Admin.Registries;

/// <summary>A failed request to a registry.</summary>
/// <param name="Code">The registry's <c>error_code</c>, or else the HTTP status; 0 without a response.</param>
/// <param name="IsForeign">True if the response is not a registry's, as from a gateway.</param>
internal readonly record struct RegistryFailure(int Code, bool IsForeign)
{
    internal int Status => Code < 1000 ? Code : Code / 100;
}

/// <summary>Reads any registry that has Confluent's REST API. Thread-safe.</summary>
internal abstract class RemoteRegistry
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LastRetryDelay = TimeSpan.FromSeconds(32);

    /// <summary>True to repeat a GET for up to a minute after HTTP 429 or 503.</summary>
    internal bool WaitsWhenThrottled { get; set; }

    protected abstract CancellationToken Token { get; }

    protected virtual TimeProvider Time => TimeProvider.System;

    internal static string PathOf(string subject) => $"subjects/{Uri.EscapeDataString(subject)}";

    /// <summary>Returns the path of <c>config</c> or <c>mode</c>, for a subject or for the whole registry.</summary>
    internal static string SettingPath(string setting, string? subject) =>
        string.IsNullOrEmpty(subject) ? setting : $"{setting}/{Uri.EscapeDataString(subject)}";

    /// <summary>Returns null unless the exception is a failed request.</summary>
    internal abstract RegistryFailure? FailureOf(Exception exception);

    internal async Task<T> GetAsync<T>(string path, Func<JsonElement, T> read)
    {
        for (var delay = FirstRetryDelay; ; delay *= 2)
        {
            try
            {
                return await GetOnceAsync(path, read);
            }
            catch (Exception e)
                when (WaitsWhenThrottled && FailureOf(e) is { Status: 429 or 503 } && delay <= LastRetryDelay)
            {
                await Task.Delay(delay, Time, Token);
            }
        }
    }

    /// <summary>Returns null if the registry reports that the subject, version, schema or config is missing.</summary>
    internal async Task<JsonElement?> TryGetAsync(string path)
    {
        try
        {
            return await GetAsync(path, static json => json.Clone());
        }
        catch (Exception e) when (FailureOf(e) is { Status: 404, IsForeign: false })
        {
            return null;
        }
    }

    /// <summary>
    /// Returns null if the registry has no such resource, or does not let this client read it. In the second case, it
    /// calls <paramref name="denied"/>.
    /// </summary>
    internal async Task<JsonElement?> TryGetOptionalAsync(string path, JsonValueKind kind, Action? denied = null)
    {
        try
        {
            return await TryGetAsync(path) is { } json && json.ValueKind == kind ? json : null;
        }
        catch (Exception e) when (FailureOf(e) is { Status: (>= 400 and < 500 and not (408 or 429)) or 501 })
        {
            denied?.Invoke();
            return null;
        }
    }

    /// <summary>Returns the highest id ever assigned; null if the registry does not report it.</summary>
    /// <param name="knownId">The id of any schema.</param>
    /// <param name="denied">See <see cref="TryGetOptionalAsync"/>.</param>
    internal async Task<int?> MaxIdAsync(int knownId, Action? denied = null) =>
        knownId > 0
        && await TryGetOptionalAsync($"schemas/ids/{knownId}?fetchMaxId=true", JsonValueKind.Object, denied) is { } json
        && json.TryGetProperty("maxId", out var maxId)
        && maxId.ValueKind == JsonValueKind.Number
        && maxId.TryGetInt32(out var id)
            ? id
            : null;

    /// <summary>Returns the subjects that have a schema id; none if the registry does not name any.</summary>
    /// <param name="id">The schema id.</param>
    /// <param name="forbidden">Called if the id exists, and this client may not read it.</param>
    internal async Task<List<string>> SubjectsOfAsync(int id, Action? forbidden = null)
    {
        try
        {
            return await GetAsync($"schemas/ids/{id}/versions?deleted=true", static json =>
                json.EnumerateArray().Select(static each => each.GetProperty("subject").ToString()).ToList()
            );
        }
        catch (Exception e) when (FailureOf(e) is { Status: 403 or 404 or 405 or 501 } failure)
        {
            if (failure.Status == 403)
                forbidden?.Invoke();
            return [];
        }
    }

    internal async Task<RegistryIdentity> ReadIdentityAsync()
    {
        var json = await TryGetOptionalAsync("v1/metadata/id", JsonValueKind.Object);
        var history = json?.TryGetProperty("history", out var text) == true ? text.ToString() : null;
        var source = json?.TryGetProperty("sourceCluster", out var id) == true ? id.ToString() : null;
        int? versions =
            json?.TryGetProperty("versionCount", out var number) == true
            && number.ValueKind == JsonValueKind.Number
            && number.TryGetInt32(out var count)
                ? count
                : null;
        foreach (var name in (string[])["scope", "clusters", "kafka-cluster"])
            json =
                json is { ValueKind: JsonValueKind.Object } owner && owner.TryGetProperty(name, out var member)
                    ? member
                    : null;
        return new(json?.ToString(), history, versions, source);
    }

    internal Task<List<string>> SubjectsAsync(bool withDeleted) =>
        GetAsync("subjects" + (withDeleted ? "?deleted=true" : ""), static json =>
            json.EnumerateArray().Select(static each => each.ToString()).ToList()
        );

    /// <summary>
    /// Returns no versions if the subject is missing. Any other HTTP 404 is a failure, as when a gateway has decoded a
    /// slash in the subject's name.
    /// </summary>
    internal async Task<List<int>> VersionsAsync(string subject, bool withDeleted)
    {
        try
        {
            return await GetAsync($"{PathOf(subject)}/versions{(withDeleted ? "?deleted=true" : "")}", static json =>
                json.EnumerateArray().Select(static each => each.GetInt32()).ToList()
            );
        }
        catch (Exception e) when (FailureOf(e) is { Status: 404, Code: not 404 })
        {
            return [];
        }
    }

    /// <summary>
    /// Lists the versions that an alias has of its own. The routes of a subject follow its alias, but the list of
    /// schemas does not.
    /// </summary>
    internal Task<List<T>> OwnVersionsAsync<T>(string subject, bool withDeleted, Func<JsonElement, T> read) =>
        GetAsync(
            $"schemas?subjectPrefix={Uri.EscapeDataString(subject)}&deleted={(withDeleted ? "true" : "false")}",
            json =>
                json.EnumerateArray()
                    .Where(each => each.GetProperty("subject").ValueEquals(subject))
                    .Select(read)
                    .ToList()
        );

    /// <summary>Sends one request. A response that <paramref name="read"/> cannot parse is a foreign one.</summary>
    protected abstract Task<T> GetOnceAsync<T>(string path, Func<JsonElement, T> read);
}
