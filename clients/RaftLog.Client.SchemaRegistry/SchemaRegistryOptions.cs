namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// The options of a client that <c>AddSchemaRegistry</c> registers. Unlike <see cref="SchemaRegistryClientOptions"/>,
/// they can be changed in steps, as the options pattern requires.
/// </summary>
public sealed class SchemaRegistryOptions
{
    private static readonly SchemaRegistryClientOptions Defaults = new() { Url = "" };

    /// <inheritdoc cref="SchemaRegistryClientOptions.Url"/>
    public string Url { get; set; } = Defaults.Url;

    /// <inheritdoc cref="SchemaRegistryClientOptions.Username"/>
    public string? Username { get; set; }

    /// <inheritdoc cref="SchemaRegistryClientOptions.Password"/>
    public string? Password { get; set; }

    /// <inheritdoc cref="SchemaRegistryClientOptions.TokenProvider"/>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <inheritdoc cref="SchemaRegistryClientOptions.AllowUnencryptedSecrets"/>
    public bool AllowUnencryptedSecrets { get; set; }

    /// <inheritdoc cref="SchemaRegistryClientOptions.HttpHandler"/>
    public HttpMessageHandler? HttpHandler { get; set; }

    /// <inheritdoc cref="SchemaRegistryClientOptions.CallTimeout"/>
    public TimeSpan CallTimeout { get; set; } = Defaults.CallTimeout;

    internal SchemaRegistryClientOptions ToClientOptions() =>
        new()
        {
            Url = Url,
            Username = Username,
            Password = Password,
            TokenProvider = TokenProvider,
            AllowUnencryptedSecrets = AllowUnencryptedSecrets,
            HttpHandler = HttpHandler,
            CallTimeout = CallTimeout,
        };
}
