using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Admin;
using RaftLog.Admin.Registries;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>A command's connection to a schema registry.</summary>
internal sealed class Registry : RemoteRegistry, IDisposable
{
    private readonly AdminEndpoint _endpoint;

    /// <param name="run">Provides the cancellation token.</param>
    /// <param name="endpoint">Provides the URL and the TLS settings. This object disposes it.</param>
    /// <param name="credentials">Sent only over HTTPS or to localhost, unless they allow clear text.</param>
    internal Registry(Invocation run, AdminEndpoint endpoint, SaslOptions? credentials)
    {
        (_endpoint, Token) = (endpoint, run.Token);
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

    internal string Url => _endpoint.Url.AbsoluteUri.TrimEnd('/');

    protected override CancellationToken Token { get; }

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
        return new(run, await cluster.OpenAdminAsync(url), await cluster.HttpCredentialsAsync());
    }

    internal Task<JsonElement> SendAsync(HttpMethod method, string path, JsonNode? body = null) =>
        Client.Transport.SendAsync(method, path, body, static json => json.Clone(), Token);

    internal override RegistryFailure? FailureOf(Exception exception) =>
        exception is SchemaRegistryException failure
            ? new(failure.ErrorCode, IsForeign: failure.InnerException is not null)
            : null;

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

    internal Task<string> CompatibilityAsync(string? subject) =>
        GetAsync(SettingPath("config", subject) + "?defaultToGlobal=true", static json =>
            json.GetProperty("compatibilityLevel").ToString()
        );

    internal Task<string> ModeAsync(string? subject) =>
        GetAsync(SettingPath("mode", subject) + "?defaultToGlobal=true", static json =>
            json.GetProperty("mode").ToString()
        );

    protected override Task<T> GetOnceAsync<T>(string path, Func<JsonElement, T> read) =>
        Client.Transport.SendAsync(HttpMethod.Get, path, null, read, Token);

    private static async Task<string?> DiscoverAsync(Invocation run, Connection cluster)
    {
        var admin = (await cluster.ClientAsync()).Admin;
        try
        {
            return await AdvertisedUrls.FindAsync(admin, AdminContract.RegistryUrlConfig, run.Token);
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
    }

    internal static Argument<string> SubjectArgument() =>
        Values.NameArgument("subject", "The subject. A topic's subjects are TOPIC-key and TOPIC-value.");
}
