using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Validates the files that a broker reads only during its startup, with the readers that the startup uses. Opens no
/// connection.
/// </summary>
internal static class SecretFileChecks
{
    /// <summary>Returns a valid configuration with an error for each unusable file; any other is unchanged.</summary>
    internal static BrokerConfiguration Validate(BrokerConfiguration configuration)
    {
        if (!configuration.IsValid)
            return configuration;
        var errors = new ConfigErrors();
        foreach (var read in ReadersOf(configuration.Options))
        {
            try
            {
                (read() as IDisposable)?.Dispose();
            }
            catch (BrokerStartException e) when (e.Message.Split(": ", 2) is [var key, var problem])
            {
                errors.Add(configuration.Origins?.OriginOf(key), key, problem);
            }
        }

        return configuration with
        {
            Errors = errors.InReadingOrder(),
        };
    }

    /// <summary>Each reader throws a <see cref="BrokerStartException"/> whose message begins with the key.</summary>
    private static IEnumerable<Func<object?>> ReadersOf(BrokerOptions options)
    {
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        yield return () => AuthenticationChecks.ReadAdministrator(options, logger);
        if (options.Admin.TokenFile is { } token)
            yield return () => new ScraperToken(token, logger);
        if (!PeerListener.IsStandalone(options))
        {
            if (options.Cluster.SecretFile is { } secret)
                yield return () => new ClusterSecret(secret, options.Cluster.SecretOverlap, time, logger);
            yield return () => PeerTls.Open(options.Cluster.Listener.Tls, static (_, _) => { }, time, logger);
        }

        var issuers = options
            .Listeners.Select(static (listener, i) => (listener.Sasl.OAuth, Section: $"listeners.{i}.sasl.oauth"))
            .Append((options.Admin.OAuth, Section: AdminChecks.OAuth));
        foreach (var (oauth, section) in issuers.Where(static issuer => issuer.OAuth.JwksFile is not null))
            yield return () => OAuthTokenValidator.Open(oauth, section, time, logger);

        var tiering = options.Tiering;
        (string Key, string? Path)[] storeKeys =
        [
            ("tiering.accessKeyFile", tiering.AccessKeyFile),
            ("tiering.secretKeyFile", tiering.SecretKeyFile),
            ("tiering.sasTokenFile", tiering.SasTokenFile),
        ];
        foreach (var (key, path) in storeKeys)
        {
            if (path is not null)
                yield return () => new ReloadedSecret(key, path, logger);
        }
    }
}
