using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Admin;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>A command's connection to a schema registry.</summary>
internal sealed class Registry : IDisposable
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LastRetryDelay = TimeSpan.FromSeconds(32);

    private readonly AdminEndpoint _endpoint;
    private readonly CancellationToken _token;

    /// <param name="run">Provides the cancellation token.</param>
    /// <param name="endpoint">Provides the URL and the TLS settings. This object disposes it.</param>
    /// <param name="credentials">Sent only over HTTPS or to localhost, unless they allow clear text.</param>
    internal Registry(Invocation run, AdminEndpoint endpoint, SaslOptions? credentials)
    {
        (_endpoint, _token) = (endpoint, run.Token);
        var sent =
            RegistryTransport.IsConfidential(endpoint.Url) || credentials?.AllowUnencryptedSecrets == true
                ? credentials
                : null;
        Client = new(
            new SchemaRegistryClientOptions
            {
                Url = Url,
                HttpHandler = endpoint.Handler,
                Username = sent?.Username,
                Password = sent?.Password,
                TokenProvider = sent?.TokenProvider,
                AllowUnencryptedSecrets = true,
            }
        );
        Client.Transport.Retries = false;
    }

    internal SchemaRegistryClient Client { get; }

    /// <summary>True to repeat a GET for up to a minute after HTTP 429 or 503.</summary>
    internal bool WaitsWhenThrottled { get; set; }

    internal string Url => _endpoint.Url.AbsoluteUri.TrimEnd('/');

    public void Dispose()
    {
        Client.Dispose();
        _endpoint.Dispose();
    }

    /// <exception cref="CliException">The cluster has no registry.</exception>
    internal static async Task<Registry> OpenAsync(Invocation run) =>
        await FindAsync(run, run.Connection)
        ?? throw new CliException(
            ExitCode.CannotConnect,
            "Cannot find the schema registry.",
            "No broker advertises a schema registry.",
            "Set schemaRegistry.port in broker.yaml, or use --schema-registry-url."
        );

    /// <summary>Opens the configured registry, or else the registry that a broker advertises; null if none.</summary>
    internal static async Task<Registry?> FindAsync(Invocation run, Connection cluster)
    {
        var (settings, setting) = (cluster.Settings, run.Root.Connection.SchemaRegistryUrl);
        if (RegistryTransport.ParseUrl(settings[setting] ?? await DiscoverAsync(run, cluster) ?? "") is not { } url)
            return null;

        // Clusters can share a registry, so this is not an error.
        if (settings.IsOfOtherServers(setting))
            run.Terminal.WriteLines(
                $"warning: The schema registry {url} (from {settings.All[setting].Source}) was configured for other brokers than {settings.BootstrapServers}. If it is the wrong registry, use --schema-registry-url."
            );
        return new(run, await cluster.OpenAdminAsync(url), (await cluster.ClientOptionsAsync()).Sasl);
    }

    /// <summary>Returns the path of <c>config</c> or <c>mode</c>, for a subject or for the whole registry.</summary>
    internal static string SettingPath(string setting, string? subject) =>
        string.IsNullOrEmpty(subject) ? setting : $"{setting}/{Uri.EscapeDataString(subject)}";

    internal Task<JsonElement> SendAsync(HttpMethod method, string path, JsonNode? body = null) =>
        Client.Transport.SendAsync(method, path, body, static json => json.Clone(), _token);

    internal async Task<T> GetAsync<T>(string path, Func<JsonElement, T> read)
    {
        for (var delay = FirstRetryDelay; ; delay *= 2)
        {
            try
            {
                return await Client.Transport.SendAsync(HttpMethod.Get, path, null, read, _token);
            }
            catch (SchemaRegistryException e)
                when (WaitsWhenThrottled && e.Status is 429 or 503 && delay <= LastRetryDelay)
            {
                await Task.Delay(delay, _token);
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
        catch (SchemaRegistryException e) when (e is { Status: 404, InnerException: null })
        {
            return null;
        }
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
            return await GetAsync(
                $"{SchemaRegistryClient.PathOf(subject)}/versions{(withDeleted ? "?deleted=true" : "")}",
                static json => json.EnumerateArray().Select(static each => each.GetInt32()).ToList()
            );
        }
        catch (SchemaRegistryException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return [];
        }
    }

    /// <summary>Returns the subject that an alias stands for; null for any other subject, or without the ACL.</summary>
    internal async Task<string?> AliasAsync(string subject)
    {
        try
        {
            return
                await TryGetAsync(SettingPath("config", subject)) is { ValueKind: JsonValueKind.Object } config
                && config.TryGetProperty("alias", out var alias)
                && alias.ToString() is { Length: > 0 } target
                ? target
                : null;
        }
        catch (SchemaRegistryException e) when (e.Status == 403)
        {
            return null;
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

    internal Task<string> CompatibilityAsync(string? subject) =>
        GetAsync(SettingPath("config", subject) + "?defaultToGlobal=true", static json =>
            json.GetProperty("compatibilityLevel").ToString()
        );

    internal Task<string> ModeAsync(string? subject) =>
        GetAsync(SettingPath("mode", subject) + "?defaultToGlobal=true", static json =>
            json.GetProperty("mode").ToString()
        );

    private static async Task<string?> DiscoverAsync(Invocation run, Connection cluster)
    {
        var admin = (await cluster.ClientAsync()).Admin;
        using var others = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        try
        {
            // Ask all brokers at once, so that a broker that is down causes no delay.
            var brokers = (await admin.DescribeClusterAsync(run.Token)).Brokers.Where(static broker =>
                !broker.IsFenced
            );
            await foreach (
                var configs in Task.WhenEach(
                    brokers.Select(broker => admin.DescribeBrokerConfigAsync(broker.Id, others.Token))
                )
            )
            {
                if ((await configs).TryGetValue(AdminContract.RegistryUrlConfig, out var url))
                    return url.Value;
            }

            return null;
        }
        catch (RaftLogException e) when (Failures.Translate(e) is var failure)
        {
            throw new CliException(
                failure.ExitCode,
                "Cannot ask the brokers for the schema registry's URL.",
                failure.Reason,
                "Use --schema-registry-url."
            )
            {
                Code = failure.Code,
            };
        }
        finally
        {
            await others.CancelAsync();
        }
    }

    internal static Argument<string> SubjectArgument() =>
        Values.NameArgument("subject", "The subject. A topic's subjects are TOPIC-key and TOPIC-value.");
}
