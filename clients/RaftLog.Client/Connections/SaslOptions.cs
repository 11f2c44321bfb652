namespace RaftLog.Client;

/// <summary>Who the client says it is, and how it proves that.</summary>
public sealed record SaslOptions
{
    /// <summary>The mechanism; the broker has to offer it.</summary>
    public SaslMechanism Mechanism { get; set; }

    /// <summary>The user; not for <see cref="SaslMechanism.OAuthBearer"/>.</summary>
    public string? Username { get; set; }

    /// <summary>The user's password.</summary>
    public string? Password { get; set; }

    /// <summary>
    /// Gets a token for <see cref="SaslMechanism.OAuthBearer"/>, each time one is needed: for new connections, and before a session ends. Who has to ask
    /// somebody for it keeps it for as long as it is valid. It has <see cref="RaftLogClientOptions.ConnectTimeout"/> for that.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <summary>Gets the tokens for <see cref="SaslMechanism.OAuthBearer"/> from an OIDC issuer, instead of from <see cref="TokenProvider"/>.</summary>
    public OidcOptions? Oidc { get; set; }

    /// <summary>What the broker is told besides the token, by name (KIP-342).</summary>
    public IDictionary<string, string> Extensions { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// True to send a password or token although the connection is not encrypted: anybody on the way can read it, and log in with it. Without this, a client
    /// with <see cref="SaslMechanism.Plain"/> or <see cref="SaslMechanism.OAuthBearer"/> cannot be made without TLS.
    /// </summary>
    public bool AllowUnencryptedSecrets { get; set; }

    internal bool NeedsTls => Mechanism is SaslMechanism.Plain or SaslMechanism.OAuthBearer && !AllowUnencryptedSecrets;

    /// <summary>Without secrets.</summary>
    public override string ToString() => Username is null ? $"{Mechanism}" : $"{Mechanism} as {Username}";

    /// <exception cref="ArgumentException">Something is missing, or cannot be sent.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Mechanism)) throw new ArgumentOutOfRangeException(nameof(Mechanism), Mechanism, "There is no such mechanism.");
        if (Mechanism == SaslMechanism.OAuthBearer)
        {
            if ((TokenProvider is null) == (Oidc is null))
                throw new ArgumentException(
                    "Sasl.Mechanism is OAuthBearer, so exactly one of Sasl.TokenProvider and Sasl.Oidc must be set.", nameof(TokenProvider));
            Oidc?.Check();
            foreach (var (name, value) in Extensions)
            {
                var isSound = name.Length > 0 && name != "auth" && name.All(char.IsAsciiLetter) && !value.Any(char.IsControl);
                if (!isSound) throw new ArgumentException($"Sasl.Extensions: '{name}' must have letters only, not be 'auth', and its value have no control characters.", nameof(Extensions));
            }

            return;
        }

        if (Oidc is not null) throw new ArgumentException($"Sasl.Oidc is set, but Sasl.Mechanism is {Mechanism}: set it to OAuthBearer.", nameof(Mechanism));
        if (string.IsNullOrEmpty(Username) || Username.Contains('\0')) throw new ArgumentException($"Sasl.Mechanism is {Mechanism}, so Sasl.Username must be set.", nameof(Username));
        if (string.IsNullOrEmpty(Password) || Password.Contains('\0')) throw new ArgumentException($"Sasl.Mechanism is {Mechanism}, so Sasl.Password must be set.", nameof(Password));
    }
}
