using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Tls;

/// <summary>A client listener's TLS settings, loaded from the files in its <c>tls</c> section. Thread-safe.</summary>
internal sealed class ListenerTls : IClientTls, IDisposable
{
    private readonly TlsIdentity _identity;
    private readonly PrincipalRules _rules;
    private readonly string _section;
    private readonly bool _isCertificateRequired;
    private readonly TlsPrincipalSource _principalFrom;
    private readonly SslProtocols _protocols;

    private ListenerTls(TlsIdentity identity, ListenerTlsOptions options, string section)
    {
        (_identity, _rules, _section) = (identity, PrincipalRules.Parse(options.PrincipalRules), section);
        (_isCertificateRequired, _principalFrom) = (options.ClientAuth == TlsClientAuth.Require, options.PrincipalFrom);
        _protocols =
            options.MinVersion == TlsVersion.Tls13 ? SslProtocols.Tls13 : SslProtocols.Tls12 | SslProtocols.Tls13;
    }

    /// <summary>Loads the files and watches them until disposal. Returns null for a listener without TLS.</summary>
    /// <param name="index">The listener's index in the configuration.</param>
    /// <param name="reportExpiry">See <see cref="TlsIdentity"/>.</param>
    /// <param name="time">The clock for certificate validity checks.</param>
    /// <param name="logger">Logs certificate renewals and expiry.</param>
    /// <exception cref="BrokerStartException">
    /// A file is unreadable, or clients would not accept its contents.
    /// </exception>
    internal static ListenerTls? Open(
        ListenerOptions options,
        int index,
        Action<string, DateTimeOffset> reportExpiry,
        TimeProvider time,
        ILogger logger
    )
    {
        return options.Security.IsEncrypted() ? Open(options.Tls, SectionOf(index), reportExpiry, time, logger) : null;
    }

    /// <summary>Loads and watches the files of any TLS section.</summary>
    /// <exception cref="BrokerStartException">
    /// A file is unreadable, or clients would not accept its contents.
    /// </exception>
    internal static ListenerTls Open(
        ListenerTlsOptions options,
        string section,
        Action<string, DateTimeOffset> reportExpiry,
        TimeProvider time,
        ILogger logger
    )
    {
        var tls = new ListenerTls(
            new TlsIdentity(FilesOf(options, section), reportExpiry, time, logger),
            options,
            section
        );
        tls._identity.Watch();
        return tls;
    }

    internal static string SectionOf(int index) => $"listeners.{index}.tls";

    /// <summary>Validates a section's files. Returns null if a broker can start with them.</summary>
    internal static TlsFileException? ProblemWith(ListenerTlsOptions options, string section)
    {
        try
        {
            FilesOf(options, section).ReadAtStart(TimeProvider.System.GetUtcNow());
            return null;
        }
        catch (TlsFileException e)
        {
            return e;
        }
    }

    public void Dispose() => _identity.Dispose();

    /// <summary>True if the certificate passes host name verification for this host.</summary>
    internal bool MatchesHostname(string host) => _identity.Latest.Local.TargetCertificate.MatchesHostname(host);

    public SslServerAuthenticationOptions CreateServerOptions(
        Action<ProtocolViolation> onRejected,
        Action<IValidatedPeerCertificate> onValidated
    )
    {
        var credentials = _identity.Latest;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Local,
            EnabledSslProtocols = _protocols,
        };
        if (credentials.Authorities is not { } authorities)
            return options;

        // Disable session resumption, so that a reconnecting client's certificate is checked for revocation again.
        options.AllowTlsResume = false;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = authorities.Policy();
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            var problem = ProblemWith(certificate, chain, errors, authorities);
            if (problem is not null)
                onRejected(problem);
            else if (certificate is not null && chain is not null)
                onValidated(
                    new ValidatedPeerCertificate(
                        _identity,
                        authorities,
                        Array.ConvertAll(authorities.PathToTrustedCa(chain), static c => c.RawData)
                    )
                );
            return problem is null;
        };
        return options;
    }

    public string PrincipalOf(X509Certificate2? certificate) =>
        certificate is null ? ClientIdentity.Anonymous : $"User:{NameOf(certificate)}";

    private static TlsFiles FilesOf(ListenerTlsOptions options, string section) =>
        new(
            section,
            options.Certificate ?? "",
            options.Key,
            options.ClientAuth == TlsClientAuth.None ? null : options.Ca
        )
        {
            PasswordFile = options.PasswordFile,
            RevokedFile = options.Revoked,
            IsForClients = true,
        };

    private ProtocolViolation? ProblemWith(
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors,
        TrustedAuthorities authorities
    )
    {
        if (certificate is null)
            return _isCertificateRequired
                ? new("The client sent no certificate", $", and {_section}.clientAuth is require.")
                : null;
        if (authorities.ValidateRemote(certificate, chain, errors) is { } problem)
            return new("The client certificate was rejected", $": {problem}");
        if (certificate is not X509Certificate2 full || FieldOf(full) is not { Length: > 0 } field)
            return new(
                "The client certificate lacks the field that names its principal",
                $"; {_section}.principalFrom chooses that field."
            );
        return NameOf(full) is null ? new($"No rule in {_section}.principalRules matches", $" {field}.") : null;
    }

    private string? FieldOf(X509Certificate2 certificate) =>
        _principalFrom == TlsPrincipalSource.Subject
            ? SubjectName.Of(certificate.SubjectName)
            : AlternativeName.First(certificate, _principalFrom);

    private string? NameOf(X509Certificate2 certificate)
    {
        try
        {
            return FieldOf(certificate) is { } field ? _rules.NameOf(field) : null;
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }
}
