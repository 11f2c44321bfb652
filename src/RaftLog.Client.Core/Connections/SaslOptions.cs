namespace RaftLog.Client;

/// <summary>SASL authentication options.</summary>
public sealed record SaslOptions
{
    /// <summary>The mechanism, which must be enabled on the broker.</summary>
    public SaslMechanism Mechanism { get; set; }

    /// <summary>The user name, for PLAIN and SCRAM.</summary>
    public string? Username { get; set; }

    /// <summary>The user's password.</summary>
    public string? Password { get; set; }

    /// <summary>
    /// Provides a token for <see cref="SaslMechanism.OAuthBearer"/>. Called for each new connection and each
    /// reauthentication, so cache remotely issued tokens while they are valid. Must return within
    /// <see cref="RaftLogClientOptions.ConnectTimeout"/>.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <summary>
    /// Gets the tokens for <see cref="SaslMechanism.OAuthBearer"/> from an OIDC issuer, instead of from
    /// <see cref="TokenProvider"/>.
    /// </summary>
    public OidcOptions? Oidc { get; set; }

    /// <summary>The brokers' service name for <see cref="SaslMechanism.Gssapi"/>; null for <c>kafka</c>.</summary>
    public string? KerberosServiceName { get; set; }

    /// <summary>SASL extensions to send with the token, by name (KIP-342).</summary>
    public IDictionary<string, string> Extensions { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// True to allow sending a password or token over an unencrypted connection, where an eavesdropper can steal it. If
    /// false, creating a client with <see cref="SaslMechanism.Plain"/> or <see cref="SaslMechanism.OAuthBearer"/>
    /// requires TLS.
    /// </summary>
    public bool AllowUnencryptedSecrets { get; set; }

    internal bool NeedsTls => Mechanism is SaslMechanism.Plain or SaslMechanism.OAuthBearer && !AllowUnencryptedSecrets;

    /// <summary>Describes the options without secrets.</summary>
    public override string ToString() => Username is null ? $"{Mechanism}" : $"{Mechanism} as {Username}";

    /// <summary>Returns a copy that later changes to these options do not affect.</summary>
    internal SaslOptions Copy() =>
        this with
        {
            Oidc = Oidc?.Copy(),
            Extensions = new Dictionary<string, string>(Extensions),
        };

    /// <exception cref="ArgumentException">An option is missing or invalid.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Mechanism))
            throw new ArgumentOutOfRangeException(nameof(Mechanism), Mechanism, "Unknown SASL mechanism.");
        if (Mechanism == SaslMechanism.OAuthBearer)
        {
            if ((TokenProvider is null) == (Oidc is null))
                throw new ArgumentException(
                    "Sasl.Mechanism is OAuthBearer, so exactly one of Sasl.TokenProvider and Sasl.Oidc must be set.",
                    nameof(TokenProvider)
                );
            Oidc?.Check();
            foreach (var (name, value) in Extensions)
            {
                var isValid =
                    name.Length > 0 && name != "auth" && name.All(char.IsAsciiLetter) && !value.Any(char.IsControl);
                if (!isValid)
                    throw new ArgumentException(
                        $"Sasl.Extensions: '{name}' is invalid. A name must contain only letters and must not be 'auth'; a value must not contain control characters.",
                        nameof(Extensions)
                    );
            }

            return;
        }

        if (Oidc is not null)
            throw new ArgumentException(
                $"Sasl.Oidc is set, but Sasl.Mechanism is {Mechanism}: set it to OAuthBearer.",
                nameof(Mechanism)
            );
        if (Mechanism == SaslMechanism.Gssapi)
        {
            if ((Username ?? Password) is not null)
                throw new ArgumentException(
                    "Sasl.Mechanism is Gssapi, which uses the process's Kerberos credentials: remove Sasl.Username and Sasl.Password.",
                    nameof(Username)
                );
            return;
        }

        if (string.IsNullOrEmpty(Username) || Username.Contains('\0'))
            throw new ArgumentException(
                $"Sasl.Mechanism is {Mechanism}, so Sasl.Username must be set.",
                nameof(Username)
            );
        if (string.IsNullOrEmpty(Password) || Password.Contains('\0'))
            throw new ArgumentException(
                $"Sasl.Mechanism is {Mechanism}, so Sasl.Password must be set.",
                nameof(Password)
            );
    }
}
