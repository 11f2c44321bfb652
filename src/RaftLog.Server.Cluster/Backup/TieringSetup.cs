using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;
using RaftLog.S3;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Creates a broker's tiered storage from its options.</summary>
internal static class TieringSetup
{
    /// <summary>
    /// Returns null for a broker without an object store. Sends no request, so an outage cannot delay a start.
    /// </summary>
    /// <exception cref="BrokerStartException">The secret key file cannot be used.</exception>
    internal static RemoteStorage? Open(
        BrokerOptions options,
        MemoryBudget memory,
        IObjectStore? replacement,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        if (options.Tiering is not { Url: { } url } tiering)
            return null;
        var store = replacement
            ?? (
                url.StartsWith(TieringKeys.S3Scheme, StringComparison.Ordinal)
                    ? (IObjectStore)OpenBucket(url, tiering)
                    : new DirectoryObjectStore(new Uri(url).LocalPath)
            );
        var limits = new RemoteStorageOptions
        {
            UploadInterval = tiering.UploadInterval,
            DeleteDelay = tiering.DeleteDelay,
            ConcurrentUploads = tiering.ConcurrentUploads,
            CacheBytes = tiering.CacheSize,
        };
        return new RemoteStorage(
            store,
            memory.Apply(limits),
            new NodeId(options.Node.Id),
            time,
            loggers.CreateLogger("RaftLog.Tiering")
        );
    }

    private static S3ObjectStore OpenBucket(string url, TieringOptions tiering)
    {
        var parts = (url[TieringKeys.S3Scheme.Length..].TrimEnd('/') + "/").Split('/', 2);
        var location = new S3Location(
            parts[0],
            parts[1],
            tiering.Region,
            tiering.Endpoint,
            tiering.PathStyle && tiering.Endpoint is not null
        );
        if (tiering.AmbientCredentials)
            return S3ObjectStore.WithAmbientCredentials(location);
        var secret = tiering.SecretKeyFile is { } path
            ? SecretFile.Read("tiering.secretKeyFile", path)
            : tiering.SecretKey;
        return tiering.AccessKey is { Length: > 0 } accessKey && secret is { Length: > 0 }
            ? S3ObjectStore.WithKeys(location, accessKey, secret)
            : throw new BrokerStartException(
                "tiering: the access key or the secret key is empty. Check tiering.accessKey and tiering.secretKeyFile."
            );
    }
}
