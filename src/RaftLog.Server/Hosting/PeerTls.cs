using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting.Tls;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Mutual TLS between brokers, from the files of <c>cluster.listener.tls</c>. Whoever shows a certificate of the cluster's own authority is a
/// broker; host names are not compared, because a broker may be dialled by an address that its certificate does not name. Any thread.
/// </summary>
internal sealed class PeerTls : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1);

    private readonly TlsIdentity _identity;
    private readonly ILogger _logger;

    private PeerTls(TlsIdentity identity, ILogger logger) => (_identity, _logger) = (identity, logger);

    /// <summary>Reads the files; null when there is to be no TLS.</summary>
    /// <param name="options">Which files.</param>
    /// <param name="showExpiry">See <see cref="TlsIdentity"/>.</param>
    /// <param name="time">The clock that certificates are held against.</param>
    /// <param name="logger">Is told of refused and of renewed certificates, and of those that expire.</param>
    /// <exception cref="BrokerStartException">A file cannot be read, or does not hold what other brokers will believe.</exception>
    internal static PeerTls? Open(PeerTlsOptions options, Action<string, DateTimeOffset> showExpiry, TimeProvider time, ILogger logger)
    {
        if (options is not { Certificate: { } certificate, Key: { } key, Ca: { } ca }) return null;
        var files = new TlsFiles("cluster.listener.tls", certificate, key, ca);
        return new PeerTls(new TlsIdentity(files, showExpiry, time, logger), logger);
    }

    /// <inheritdoc/>
    public void Dispose() => _identity.Dispose();

    /// <summary>Follows the files while nobody connects as well, until it is disposed.</summary>
    internal void Watch() => _identity.Watch(CheckInterval);

    /// <summary>For a connection that another broker makes.</summary>
    internal SslServerAuthenticationOptions ForAccepting()
    {
        var credentials = _identity.Current();
        var authorities = credentials.Authorities!; // the files have some
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Own,
            ClientCertificateRequired = true,
            CertificateChainPolicy = authorities.Policy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                ProblemWith("a broker that connects", authorities, certificate, chain, errors) is null,
        };
    }

    /// <summary>For a connection to another broker.</summary>
    internal SslClientAuthenticationOptions ForDialling(PeerAddress address)
    {
        var credentials = _identity.Current();
        var authorities = credentials.Authorities!; // the files have some
        return new SslClientAuthenticationOptions
        {
            TargetHost = address.Host,
            ClientCertificateContext = credentials.Own,
            CertificateChainPolicy = authorities.Policy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) => ProblemWith($"{address}", authorities, certificate, chain, errors) is { } problem
                ? throw new PeerCertificateException(problem)
                : true,
        };
    }

    private string? ProblemWith(string who, TrustedAuthorities authorities, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        var problem = authorities.ProblemWithOther(certificate, chain, errors);
        if (problem is not null) Log.PeerCertificateRefused(_logger, who, problem);
        return problem;
    }
}
