namespace RaftLog.Client.SchemaRegistry;

/// <summary>The options of a <see cref="SchemaRegistryClient"/>.</summary>
public sealed class SchemaRegistryClientOptions
{
    /// <summary>The registry's URL, or several URLs of one registry, separated by commas.</summary>
    public required string Url { get; set; }

    /// <summary>The user for HTTP Basic authentication; null for none.</summary>
    public string? Username { get; set; }

    /// <summary>The password of <see cref="Username"/>.</summary>
    public string? Password { get; set; }

    /// <summary>Returns the bearer token for each request; null for none.</summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <summary>Allows sending a password or token over plain HTTP to another machine.</summary>
    public bool AllowUnencryptedSecrets { get; set; }

    /// <summary>A handler with custom TLS or proxy settings; null for the default. The caller disposes it.</summary>
    public HttpMessageHandler? HttpHandler { get; set; }

    /// <summary>The time for one call, including its retries.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);
}
