using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Primitives;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Kerberos;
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

    /// <summary>Reads <c>tiering.caFile</c>. Returns null if it is not set.</summary>
    /// <exception cref="BrokerStartException">The file cannot be used.</exception>
    internal static X509Certificate2Collection? ReadStoreAuthorities(TieringOptions tiering)
    {
        try
        {
            return tiering.CaFile is { } path ? CertificateReader.ReadPem(path) : null;
        }
        catch (Exception e) when (CertificateLoader.IsLoadFailure(e))
        {
            throw new BrokerStartException($"tiering.caFile: {tiering.CaFile} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Checks that a mirror source's TLS files exist, and returns its password, if it has one.</summary>
    /// <param name="source">The item of <c>mirrorSources</c>.</param>
    /// <param name="path">The item's key, for errors.</param>
    /// <param name="logger">Logs reloads of the password.</param>
    /// <exception cref="BrokerStartException">A file cannot be read.</exception>
    internal static ReloadedSecret? OpenMirrorFiles(MirrorSourceOptions source, string path, ILogger logger)
    {
        var tls = source.Tls;
        RequireFile($"{path}.tls.ca", tls.Ca);
        RequireFile($"{path}.tls.certificate", tls.Certificate);
        RequireFile($"{path}.tls.key", tls.Key);
        return source.Sasl.PasswordFile is { } password ? new($"{path}.sasl.passwordFile", password, logger) : null;
    }

    /// <summary>Like <see cref="OpenMirrorFiles"/>, for the source's schema registry.</summary>
    internal static ReloadedSecret? OpenRegistryFiles(MirrorSourceOptions source, string path, ILogger logger)
    {
        RequireFile($"{path}.schemaRegistry.ca", source.SchemaRegistry.Ca);
        return source.SchemaRegistry.PasswordFile is { } password
            ? new($"{path}.schemaRegistry.passwordFile", password, logger)
            : null;
    }

    private static void RequireFile(string key, string? file)
    {
        if (file is not null && !File.Exists(file))
            throw new BrokerStartException(
                $"{key}: {(SecretFile.MayBeSecret(file) ? "the file" : file)} does not exist."
            );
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

        foreach (var (index, listener) in options.Listeners.Index())
        {
            if (listener.Sasl.Kerberos is { Keytab: not null } kerberos)
                yield return () => KerberosService.Open(kerberos, $"listeners.{index}.sasl.kerberos");
        }

        foreach (var (index, source) in options.MirrorSources.Index())
        {
            yield return () => OpenMirrorFiles(source, $"{MirrorSourceKeys.Name}.{index}", logger);
            yield return () => OpenRegistryFiles(source, $"{MirrorSourceKeys.Name}.{index}", logger);
        }

        var tiering = options.Tiering;
        yield return () => ReadStoreAuthorities(tiering);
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
