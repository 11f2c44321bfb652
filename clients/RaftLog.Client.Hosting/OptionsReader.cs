using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace RaftLog.Client.Hosting;

/// <summary>
/// Reads client options from a configuration section.
/// </summary>
/// <param name="section">The section.</param>
/// <param name="application">
/// The application's root configuration, used to inspect individual providers; null if unavailable.
/// </param>
internal sealed class OptionsReader(IConfigurationSection section, IConfiguration? application) : SectionReader
{
    private static readonly Dictionary<string, Action<RaftLogClientOptions, string>> ClientKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(RaftLogClientOptions.ClientId)] = static (o, text) => o.ClientId = text,
        [nameof(RaftLogClientOptions.ClientRack)] = static (o, text) => o.ClientRack = text,
        [nameof(RaftLogClientOptions.ConnectTimeout)] = static (o, text) => o.ConnectTimeout = Duration(text),
        [nameof(RaftLogClientOptions.ConnectionIdleMax)] = static (o, text) =>
            o.ConnectionIdleMax = DurationOrInfinite(text),
        [nameof(RaftLogClientOptions.TcpKeepAlive)] = static (o, text) => o.TcpKeepAlive = DurationOrInfinite(text),
        [nameof(RaftLogClientOptions.RequestTimeout)] = static (o, text) => o.RequestTimeout = Duration(text),
        [nameof(RaftLogClientOptions.CallTimeout)] = static (o, text) => o.CallTimeout = Duration(text),
        [nameof(RaftLogClientOptions.RetryBackoff)] = static (o, text) => o.RetryBackoff = Duration(text),
        [nameof(RaftLogClientOptions.RetryBackoffMax)] = static (o, text) => o.RetryBackoffMax = Duration(text),
        [nameof(RaftLogClientOptions.MetadataAgeMax)] = static (o, text) => o.MetadataAgeMax = Duration(text),
        [nameof(RaftLogClientOptions.MemoryBytesMax)] = static (o, text) => o.MemoryBytesMax = ParseInteger(text),
    };

    private static readonly Dictionary<string, Action<TlsOptions, string>> TlsKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(TlsOptions.Enabled)] = static (o, text) => o.Enabled = ParseBoolean(text),
        [nameof(TlsOptions.CaFile)] = static (o, text) => o.CaFile = text,
        [nameof(TlsOptions.CaPem)] = static (o, text) => o.CaPem = text,
        [nameof(TlsOptions.CertificateFile)] = static (o, text) => o.CertificateFile = text,
        [nameof(TlsOptions.KeyFile)] = static (o, text) => o.KeyFile = text,
        [nameof(TlsOptions.CertificatePem)] = static (o, text) => o.CertificatePem = text,
        [nameof(TlsOptions.KeyPem)] = static (o, text) => o.KeyPem = text,
        [nameof(TlsOptions.KeyPassword)] = static (o, text) => o.KeyPassword = text,
        [nameof(TlsOptions.ServerName)] = static (o, text) => o.ServerName = text,
    };

    private static readonly Dictionary<string, Action<CertificateStoreOptions, string>> StoreKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(CertificateStoreOptions.Location)] = static (o, text) =>
            o.Location = ParseEnum<StoreLocation>(text, "store location"),
        [nameof(CertificateStoreOptions.Name)] = static (o, text) => o.Name = text,
        [nameof(CertificateStoreOptions.Thumbprint)] = static (o, text) => o.Thumbprint = text,
        [nameof(CertificateStoreOptions.Subject)] = static (o, text) => o.Subject = text,
    };

    private static readonly Dictionary<string, Action<SaslOptions, string>> SaslKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(SaslOptions.Mechanism)] = static (o, text) => o.Mechanism = ParseEnum<SaslMechanism>(text, "mechanism"),
        [nameof(SaslOptions.Username)] = static (o, text) => o.Username = text,
        [nameof(SaslOptions.Password)] = static (o, text) => o.Password = text,
        [nameof(SaslOptions.KerberosServiceName)] = static (o, text) => o.KerberosServiceName = text,
        [nameof(SaslOptions.AllowUnencryptedSecrets)] = static (o, text) =>
            o.AllowUnencryptedSecrets = ParseBoolean(text),
    };

    private static readonly Dictionary<string, Action<OidcOptions, string>> OidcKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(OidcOptions.TokenEndpoint)] = static (o, text) => o.TokenEndpoint = Url(text),
        [nameof(OidcOptions.ClientId)] = static (o, text) => o.ClientId = text,
        [nameof(OidcOptions.ClientSecret)] = static (o, text) => o.ClientSecret = text,
        [nameof(OidcOptions.Scope)] = static (o, text) => o.Scope = text,
        [nameof(OidcOptions.Audience)] = static (o, text) => o.Audience = text,
        [nameof(OidcOptions.SendCredentialsInBody)] = static (o, text) => o.SendCredentialsInBody = ParseBoolean(text),
        [nameof(OidcOptions.CaFile)] = static (o, text) => o.CaFile = text,
    };

    private ILogger _log = NullLogger.Instance;

    /// <exception cref="OptionsValidationException">Some keys are invalid. The exception lists them all.</exception>
    internal void Read(RaftLogClientOptions options)
    {
        _log = options.LoggerFactory.CreateLogger("RaftLog.Client.Hosting");
        if (PlainValueOf(section) is { } servers)
        {
            options.BootstrapServers = servers;
            if (section.GetChildren().Any(static c => Is(c, nameof(RaftLogClientOptions.BootstrapServers))))
                Errors.Add(
                    $"{section.Path}: its plain value and its {nameof(RaftLogClientOptions.BootstrapServers)} both name brokers. Leave one of them out."
                );
        }
        else if (!section.Exists())
        {
            // Report a missing section. Otherwise a misspelled section name would silently select the default broker on
            // localhost.
            Errors.Add(
                $"{section.Path}: the configuration has no such section. Add it with a {nameof(RaftLogClientOptions.BootstrapServers)}."
            );
        }

        foreach (var child in section.GetChildren())
        {
            if (Is(child, nameof(RaftLogClientOptions.BootstrapServers)))
            {
                if (ReadList(child, "node1:9092,node2:9092") is { } named)
                    options.BootstrapServers = named;
            }
            else if (Is(child, nameof(RaftLogClientOptions.Tls)))
            {
                if (HasKeysOnly(child, $"{nameof(TlsOptions.Enabled)}, which is true or false"))
                    ReadTls(child, options.Tls ??= new TlsOptions());
            }
            else if (Is(child, nameof(RaftLogClientOptions.Sasl)))
            {
                if (HasKeysOnly(child, $"{nameof(SaslOptions.Mechanism)} and the keys that it needs"))
                    ReadSasl(child, options.Sasl ??= new SaslOptions());
            }
            else
            {
                ReadOne(
                    child,
                    options,
                    ClientKeys,
                    [
                        nameof(RaftLogClientOptions.BootstrapServers),
                        nameof(RaftLogClientOptions.Tls),
                        nameof(RaftLogClientOptions.Sasl),
                    ]
                );
            }
        }

        ThrowIfInvalid(section, options);
    }

    /// <summary>WebApplicationFactory gives each parent of a test's setting an empty value, which means none.</summary>
    private static string? PlainValueOf(IConfigurationSection part) =>
        part.Value is "" && part.GetChildren().Any() ? null : part.Value;

    /// <summary>
    /// Checks that a key has children and no value. The error gives the fix but omits the value, which may be a secret.
    /// </summary>
    private bool HasKeysOnly(IConfigurationSection part, string remedy)
    {
        if (PlainValueOf(part) is null && part.GetChildren().Any())
        {
            // Log a warning instead of failing, because existing applications override sections with null.
            if (IsOverriddenWithNull(part.Path))
                OptionsLog.NullChangesNothing(_log, part.Path, remedy);
            return true;
        }

        // JSON null and {} are indistinguishable here, although null may mean "no TLS" and {} "default TLS".
        Errors.Add(
            $"{part.Path}: {(part.Value is null ? "null or {}" : "a plain value")} is not valid here. Write {part.Path}:{remedy}."
        );
        return false;
    }

    /// <summary>
    /// Returns true if a later provider sets a section to null after an earlier provider gave it keys. The merged
    /// result keeps the keys.
    /// </summary>
    private bool IsOverriddenWithNull(string path)
    {
        foreach (var source in (application as IConfigurationRoot)?.Providers.Reverse() ?? [])
        {
            if (source.GetChildKeys([], path).Any())
                return false;
            if (source.TryGet(path, out var value) && value is null)
                return true;
        }

        return false;
    }

    private void ReadTls(IConfigurationSection part, TlsOptions options)
    {
        const string Selection =
            $"{nameof(CertificateStoreOptions.Thumbprint)} or {nameof(CertificateStoreOptions.Subject)}";
        foreach (var child in part.GetChildren())
        {
            if (Is(child, nameof(TlsOptions.CaStore)))
            {
                if (HasKeysOnly(child, Selection))
                    ReadAll(child, options.CaStore ??= new CertificateStoreOptions(), StoreKeys);
            }
            else if (Is(child, nameof(TlsOptions.CertificateStore)))
            {
                if (HasKeysOnly(child, Selection))
                    ReadAll(child, options.CertificateStore ??= new CertificateStoreOptions(), StoreKeys);
            }
            else
            {
                ReadOne(child, options, TlsKeys, [nameof(TlsOptions.CaStore), nameof(TlsOptions.CertificateStore)]);
            }
        }
    }

    private void ReadSasl(IConfigurationSection part, SaslOptions options)
    {
        foreach (var child in part.GetChildren())
        {
            if (Is(child, nameof(SaslOptions.Extensions)))
            {
                ReadPairs(child, options.Extensions, "name, with the value to send to the broker");
            }
            else if (Is(child, nameof(SaslOptions.Oidc)))
            {
                if (HasKeysOnly(child, $"{nameof(OidcOptions.TokenEndpoint)} and the client's credentials"))
                    ReadOidc(child, options.Oidc ??= new OidcOptions());
            }
            else
            {
                ReadOne(child, options, SaslKeys, [nameof(SaslOptions.Extensions), nameof(SaslOptions.Oidc)]);
            }
        }
    }

    private void ReadOidc(IConfigurationSection part, OidcOptions options)
    {
        foreach (var child in part.GetChildren())
        {
            if (Is(child, nameof(OidcOptions.Parameters)))
                ReadPairs(child, options.Parameters, "name, with the value for the token request");
            else
                ReadOne(child, options, OidcKeys, [nameof(OidcOptions.Parameters)]);
        }
    }

    private void ReadPairs(IConfigurationSection part, IDictionary<string, string> pairs, string remedy)
    {
        if (!HasKeysOnly(part, remedy))
            return;
        foreach (var pair in part.GetChildren())
        {
            if (ValueOf(pair) is { } value)
                pairs[pair.Key] = value;
        }
    }

    private static TimeSpan DurationOrInfinite(string text) =>
        text.Equals("Infinite", StringComparison.OrdinalIgnoreCase) ? Timeout.InfiniteTimeSpan : Duration(text);

    private static Uri Url(string text) =>
        // The text is not quoted: a URL may hold a secret.
        Uri.TryCreate(text, UriKind.Absolute, out var url)
            ? url
            : throw new FormatException("is not an absolute URL. Write https://host/path.");
}
