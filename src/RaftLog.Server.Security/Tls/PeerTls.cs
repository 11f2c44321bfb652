using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// Mutual TLS between brokers, configured by <c>cluster.listener.tls</c>. Any certificate from the cluster's CA is
/// trusted as a broker. Host names are not verified, because a broker may be dialled at an address that is not in its
/// certificate. Thread-safe.
/// </summary>
internal sealed class PeerTls : IDisposable
{
    internal const string Section = "cluster.listener.tls";

    private readonly TlsIdentity _identity;
    private readonly ILogger _logger;

    private PeerTls(TlsIdentity identity, ILogger logger) => (_identity, _logger) = (identity, logger);

    /// <summary>Loads the files. Returns null if TLS is not configured.</summary>
    /// <param name="options">The file paths.</param>
    /// <param name="reportExpiry">See <see cref="TlsIdentity"/>.</param>
    /// <param name="time">The clock for certificate validity checks.</param>
    /// <param name="logger">Logs rejected, renewed and expiring certificates.</param>
    /// <exception cref="BrokerStartException">
    /// A file is unreadable, or other brokers would not accept its contents.
    /// </exception>
    internal static PeerTls? Open(
        PeerTlsOptions options,
        Action<string, DateTimeOffset> reportExpiry,
        TimeProvider time,
        ILogger logger
    )
    {
        if (options is not { Certificate: { } certificate, Key: { } key, Ca: { } ca })
            return null;
        var files = new TlsFiles(Section, certificate, key, ca);
        return new PeerTls(new TlsIdentity(files, reportExpiry, time, logger), logger);
    }

    public void Dispose() => _identity.Dispose();

    /// <summary>Polls the files until disposal, so that changes are detected even without new connections.</summary>
    internal void Watch() => _identity.Watch();

    /// <inheritdoc cref="TlsIdentity.CheckFiles"/>
    internal void CheckFiles() => _identity.CheckFiles();

    internal SslServerAuthenticationOptions ServerOptions()
    {
        var credentials = _identity.Current();
        // Authorities is not null: peer TLS always has a CA file.
        var authorities = credentials.Authorities!;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Local,
            ClientCertificateRequired = true,
            CertificateChainPolicy = authorities.Policy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                ProblemWith("a connecting broker", authorities, certificate, chain, errors) is null,
        };
    }

    internal SslClientAuthenticationOptions ClientOptions(PeerAddress address)
    {
        var credentials = _identity.Current();
        // Authorities is not null: peer TLS always has a CA file.
        var authorities = credentials.Authorities!;
        return new SslClientAuthenticationOptions
        {
            TargetHost = address.Host,
            ClientCertificateContext = credentials.Local,
            CertificateChainPolicy = authorities.Policy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                ProblemWith($"{address}", authorities, certificate, chain, errors) is { } problem
                    ? throw new PeerCertificateException(problem)
                    : true,
        };
    }

    private string? ProblemWith(
        string peer,
        TrustedAuthorities authorities,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        var problem = authorities.ValidateRemote(certificate, chain, errors);
        if (problem is not null)
            TlsLog.PeerCertificateRefused(_logger, peer, problem);
        return problem;
    }
}
