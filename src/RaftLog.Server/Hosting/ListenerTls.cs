using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Connections;
using RaftLog.Server.Hosting.Tls;
using RaftLog.Server.Security;

namespace RaftLog.Server.Hosting;

/// <summary>TLS of one listener for clients, from the files of its <c>tls</c> section. Any thread.</summary>
internal sealed class ListenerTls : IClientTls, IDisposable
{
    /// <summary>Clients connect too often to look at the files each time. With the look at open connections, a withdrawal takes 3 s at most.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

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
        _protocols = options.MinVersion == TlsVersion.Tls13 ? SslProtocols.Tls13 : SslProtocols.Tls12 | SslProtocols.Tls13;
    }

    /// <summary>Reads the files, and follows them until it is disposed; null for a listener without TLS.</summary>
    /// <param name="options">The listener.</param>
    /// <param name="index">Its place among the listeners.</param>
    /// <param name="showExpiry">See <see cref="TlsIdentity"/>.</param>
    /// <param name="time">The clock that certificates are held against.</param>
    /// <param name="logger">Is told of renewed certificates, and of those that expire.</param>
    /// <exception cref="BrokerStartException">A file cannot be read, or does not hold what clients will believe.</exception>
    internal static ListenerTls? Open(ListenerOptions options, int index, Action<string, DateTimeOffset> showExpiry, TimeProvider time, ILogger logger)
    {
        return options.Security.IsEncrypted() ? Open(options.Tls, SectionOf(index), showExpiry, time, logger) : null;
    }

    /// <summary>As the other one, for any section.</summary>
    /// <exception cref="BrokerStartException">A file cannot be read, or does not hold what clients will believe.</exception>
    internal static ListenerTls Open(ListenerTlsOptions options, string section, Action<string, DateTimeOffset> showExpiry, TimeProvider time, ILogger logger)
    {
        var tls = new ListenerTls(new TlsIdentity(FilesOf(options, section), showExpiry, time, logger), options, section);
        tls._identity.Watch(CheckInterval);
        return tls;
    }

    /// <summary>The section of a listener by its place among the listeners.</summary>
    internal static string SectionOf(int index) => $"listeners.{index}.tls";

    /// <summary>What is wrong with the files of a section; null when a broker can start with them.</summary>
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

    /// <inheritdoc/>
    public void Dispose() => _identity.Dispose();

    /// <summary>True when clients that compare names believe the certificate at this host.</summary>
    internal bool IsFor(string host) => _identity.Latest.Own.TargetCertificate.MatchesHostname(host);

    /// <inheritdoc/>
    public SslServerAuthenticationOptions ForAccepting(Action<Refusal> refuse, Action<IBelievedCertificate> believe)
    {
        var credentials = _identity.Latest;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Own,
            EnabledSslProtocols = _protocols,
        };
        if (credentials.Authorities is not { } authorities) return options;

        // A client that comes back shows its certificate again: meanwhile it may have been withdrawn.
        options.AllowTlsResume = false;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = authorities.Policy();
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            var problem = ProblemWith(certificate, chain, errors, authorities);
            if (problem is not null) refuse(problem);
            else if (certificate is not null && chain is not null)
                believe(new BelievedCertificate(_identity, authorities, Array.ConvertAll(authorities.Anchored(chain), static c => c.RawData)));
            return problem is null;
        };
        return options;
    }

    /// <inheritdoc/>
    public string PrincipalOf(X509Certificate2? certificate) => certificate is null ? ClientIdentity.Anonymous : $"User:{NameOf(certificate)}";

    private static TlsFiles FilesOf(ListenerTlsOptions options, string section) =>
        new(section, options.Certificate ?? "", options.Key, options.ClientAuth == TlsClientAuth.None ? null : options.Ca)
        {
            PasswordFile = options.PasswordFile,
            Withdrawn = options.Withdrawn,
            IsForClients = true,
        };

    private Refusal? ProblemWith(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, TrustedAuthorities authorities)
    {
        if (certificate is null) return _isCertificateRequired ? new("It shows no certificate", $", and {_section}.clientAuth is require.") : null;
        if (authorities.ProblemWithOther(certificate, chain, errors) is { } problem) return new("Its certificate is refused", $": {problem}");
        if (certificate is not X509Certificate2 full || FieldOf(full) is not { Length: > 0 } field)
            return new("Its certificate lacks the field that names its principal", $"; {_section}.principalFrom chooses that field.");
        return NameOf(full) is null ? new($"No rule in {_section}.principalRules fits", $" {field}.") : null;
    }

    private string? FieldOf(X509Certificate2 certificate) =>
        _principalFrom == TlsPrincipalSource.Subject ? SubjectName.Of(certificate.SubjectName) : AlternativeName.First(certificate, _principalFrom);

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
