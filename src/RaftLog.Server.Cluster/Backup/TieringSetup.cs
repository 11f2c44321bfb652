using Microsoft.Extensions.Logging;
using RaftLog.Azure;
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
    /// <exception cref="BrokerStartException">A key file or the CA file cannot be used.</exception>
    internal static RemoteStorage? Open(
        BrokerOptions options,
        MemoryBudget memory,
        Func<RemoteStorageOptions, RemoteStorageOptions> tune,
        IObjectStore? replacement,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        if (options.Tiering is not { Url: { } url } tiering)
            return null;
        var logger = loggers.CreateLogger("RaftLog.Tiering");
        var store = replacement ?? OpenStore(StoreUrl.Parse(url), tiering, logger);
        var limits = new RemoteStorageOptions
        {
            UploadInterval = tiering.UploadInterval,
            DeleteDelay = tiering.DeleteDelay,
            ConcurrentUploads = tiering.ConcurrentUploads,
            CacheBytes = tiering.CacheSize,
        };
        return new RemoteStorage(store, tune(memory.Apply(limits)), new NodeId(options.Node.Id), time, logger);
    }

    private static IObjectStore OpenStore(StoreUrl url, TieringOptions tiering, ILogger logger)
    {
        var secretKey = SourceOf("tiering.secretKey", tiering.SecretKey, tiering.SecretKeyFile, logger);
        if (url.Kind == StoreKind.Directory)
            return new DirectoryObjectStore(url.Path);
        if (url.Kind == StoreKind.Azure)
        {
            var sas = SourceOf("tiering.sasToken", value: null, tiering.SasTokenFile, logger);
            return new AzureObjectStore(
                new(url.Account, url.Bucket, url.Path, tiering.Endpoint, sas ?? secretKey)
                {
                    UsesSas = sas is not null,
                    Authorities = SecretFileChecks.ReadStoreAuthorities(tiering),
                }
            );
        }

        var accessKey = SourceOf("tiering.accessKey", tiering.AccessKey, tiering.AccessKeyFile, logger);
        Func<(string, string)>? keys = accessKey is null || secretKey is null ? null : () => (accessKey(), secretKey());
        return new S3ObjectStore(
            new(url.Bucket, url.Path, tiering.Region, tiering.Endpoint, keys)
            {
                UsesPathStyle = tiering.PathStyle,
                RoleArn = tiering.RoleArn,
                KmsKeyId = tiering.KmsKeyId,
                Authorities = SecretFileChecks.ReadStoreAuthorities(tiering),
            }
        );
    }

    /// <summary>Returns the source of a secret that is set directly or in a file; null if it is not set.</summary>
    private static Func<string>? SourceOf(string key, string? value, string? path, ILogger logger) =>
        (path, value) switch
        {
            ({ } file, _) => new ReloadedSecret(key + "File", file, logger).Reload,
            (_, "") => throw new BrokerStartException($"{key} is empty."),
            (_, { } secret) => () => secret,
            _ => null,
        };
}
