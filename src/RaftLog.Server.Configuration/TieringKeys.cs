using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.TieringOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The configuration keys of tiered storage, and the constraints between them.</summary>
internal static class TieringKeys
{
    internal static SectionKey<BrokerOptions, TieringOptions> Section() =>
        new(
            "tiering",
            o => o.Tiering,
            "The object store for tiered storage and backup. Every broker of a cluster must use the same store.",
            [.. Store(), .. Credentials(), .. Transfers()]
        );

    private static ConfigKey<TieringOptions>[] Store() =>
        [
            Key(
                "url",
                new OptionalText(
                    new Text(
                        "a URL such as azure://account/container/prefix, s3://bucket/prefix or file:///path",
                        static text => StoreUrl.TryParse(text) is not null
                    )
                    {
                        MayContainSecret = true,
                    }
                ),
                o => o.Url,
                (o, v) => o.Url = v,
                "The store. Once it is set, every topic is uploaded unless it has `remote.storage.enable=false`. Null for no tiered storage and no backup."
            ),
            Key(
                "endpoint",
                new OptionalText(new Text("a URL such as https://host:9000", IsEndpoint) { MayContainSecret = true }),
                o => o.Endpoint,
                (o, v) => o.Endpoint = v,
                "The address of an S3-compatible store, or of an Azure account's blob service. Null for Amazon S3 or the public Azure cloud."
            ),
            Key(
                "region",
                new Text("a region such as eu-west-1", StoreUrl.IsName),
                o => o.Region,
                (o, v) => o.Region = v,
                "The bucket's region."
            ),
            Flag(
                "pathStyle",
                o => o.PathStyle,
                (o, v) => o.PathStyle = v,
                "Whether requests to `endpoint` have the bucket in the path. Set it to false for a store that needs the bucket in the host name."
            ),
            FileKey(
                "caFile",
                o => o.CaFile,
                (o, v) => o.CaFile = v,
                "A PEM file with the private CAs of the store and of its token service, which are trusted in addition to the system's. It is read at startup."
            ),
        ];

    private static ConfigKey<TieringOptions>[] Credentials() =>
        [
            TextKey("accessKey", "an access key id", o => o.AccessKey, (o, v) => o.AccessKey = v, "The access key id."),
            FileKey(
                "accessKeyFile",
                o => o.AccessKeyFile,
                (o, v) => o.AccessKeyFile = v,
                "A file with the access key id. A change takes effect at once."
            ),
            TextKey(
                "secretKey",
                "a secret key",
                o => o.SecretKey,
                (o, v) => o.SecretKey = v,
                "The secret access key, or the Azure account key. Better kept in a file, or in the environment."
            ),
            FileKey(
                "secretKeyFile",
                o => o.SecretKeyFile,
                (o, v) => o.SecretKeyFile = v,
                "A file with the secret access key, or the Azure account key. A change takes effect at once."
            ),
            FileKey(
                "sasTokenFile",
                o => o.SasTokenFile,
                (o, v) => o.SasTokenFile = v,
                "A file with a shared access signature for the Azure container. A change takes effect at once."
            ),
            Flag(
                "ambientCredentials",
                o => o.AmbientCredentials,
                (o, v) => o.AmbientCredentials = v,
                "Use the environment's identity instead of a configured key. For S3: `AWS_*` variables, a web identity, the shared profile, or the role of the container or instance. For Azure: a workload identity or a managed identity."
            ),
            TextKey(
                "roleArn",
                "a role's ARN",
                o => o.RoleArn,
                (o, v) => o.RoleArn = v,
                "An AWS role to assume with the configured key or the ambient credentials."
            ),
            TextKey(
                "kmsKeyId",
                "a KMS key's id, ARN or alias",
                o => o.KmsKeyId,
                (o, v) => o.KmsKeyId = v,
                "The key for SSE-KMS. Null for the bucket's default encryption."
            ),
        ];

    private static ConfigKey<TieringOptions>[] Transfers() =>
        [
            Key(
                "uploadInterval",
                new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
                o => o.UploadInterval,
                (o, v) => o.UploadInterval = v,
                "The longest time until a committed record is part of the backup. Each interval costs two PUT requests per partition that was written."
            ),
            Key(
                "deleteDelay",
                new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
                o => o.DeleteDelay,
                (o, v) => o.DeleteDelay = v,
                "The shortest time for which an expired or replaced object stays, for reads and restores in progress. A deleted topic's objects stay 24 times as long."
            ),
            Key(
                "concurrentUploads",
                new WholeNumber(1, 16),
                o => o.ConcurrentUploads,
                (o, v) => o.ConcurrentUploads = v,
                "The number of objects that the broker uploads at a time. Each needs a buffer of up to 16 MiB."
            ),
            Key(
                "cacheSize",
                new Size(4 << 20, 1L << 40),
                o => o.CacheSize,
                (o, v) => o.CacheSize = v,
                "The memory for records that are read from the store. A memory budget may lower it."
            ),
        ];

    internal static void AddErrors(TieringOptions tiering, ConfigErrors errors)
    {
        if (!errors.IsValid("tiering.url"))
            return;
        var kind = StoreUrl.TryParse(tiering.Url ?? "")?.Kind;
        var hasAccessKey = (tiering.AccessKey ?? tiering.AccessKeyFile) is not null;
        var hasSecret = (tiering.SecretKey ?? tiering.SecretKeyFile) is not null;
        var hasSas = tiering.SasTokenFile is not null;
        var hasKeys = hasAccessKey || hasSecret || hasSas;
        var needsS3 = hasAccessKey || (tiering.RoleArn ?? tiering.KmsKeyId) is not null;
        var needsServer = hasKeys || tiering.AmbientCredentials || (tiering.Endpoint ?? tiering.CaFile) is not null;
        var (key, problem) = kind switch
        {
            not StoreKind.S3 when needsS3 => (
                "url",
                "must be s3://bucket/prefix, because an access key, a role or a KMS key is set"
            ),
            not StoreKind.Azure when hasSas => (
                "url",
                "must be azure://account/container/prefix, because tiering.sasTokenFile is set"
            ),
            null or StoreKind.Directory => (
                "url",
                needsServer
                    ? "must be s3://bucket/prefix or azure://account/container/prefix, because an endpoint, a CA or credentials are set"
                    : null
            ),
            _ when tiering.AmbientCredentials && hasKeys => (
                "ambientCredentials",
                "cannot be combined with a configured key; remove one of them"
            ),
            StoreKind.S3 when !tiering.AmbientCredentials && !(hasAccessKey && hasSecret) => (
                "url",
                "needs credentials; set tiering.accessKey and tiering.secretKeyFile, or tiering.ambientCredentials: true"
            ),
            StoreKind.Azure when !tiering.AmbientCredentials && !hasKeys => (
                "url",
                "needs credentials; set tiering.secretKeyFile, tiering.sasTokenFile or tiering.ambientCredentials: true"
            ),
            StoreKind.Azure
                when tiering.AmbientCredentials
                    && tiering.Endpoint?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true => (
                "endpoint",
                "must begin with https://, because requests carry the token of an Azure identity"
            ),
            _ when hasSas && hasSecret => (
                "sasTokenFile",
                "cannot be combined with an account key; remove one of them"
            ),
            _ when tiering is { AccessKey: not null, AccessKeyFile: not null } => (
                "accessKeyFile",
                "cannot be combined with tiering.accessKey; remove one of them"
            ),
            _ when tiering is { SecretKey: not null, SecretKeyFile: not null } => (
                "secretKeyFile",
                "cannot be combined with tiering.secretKey; remove one of them"
            ),
            _ => ("", null),
        };
        if (problem is not null)
            errors.Add($"tiering.{key}", problem);
    }

    private static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };
}
