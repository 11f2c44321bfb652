namespace RaftLog.Client.SchemaRegistry;

/// <summary>The options of a <see cref="SchemaRegistryClient"/>.</summary>
public sealed class SchemaRegistryClientOptions
{
    /// <summary>The registry's URL, or several URLs of one registry, separated by commas.</summary>
    public required string Url { get; init; }

    /// <summary>The user for HTTP Basic authentication; null for none.</summary>
    public string? Username { get; init; }

    /// <summary>The password of <see cref="Username"/>.</summary>
    public string? Password { get; init; }

    /// <summary>Returns the bearer token for each request; null for none.</summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; init; }

    /// <summary>Allows sending a password or token over plain HTTP to another machine.</summary>
    public bool AllowUnencryptedSecrets { get; init; }

    /// <summary>A handler with custom TLS or proxy settings; null for the default. The caller disposes it.</summary>
    public HttpMessageHandler? HttpHandler { get; init; }

    /// <summary>The time for one call, including its retries.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
