namespace RaftLog.Server.Configuration;

/// <summary>The configuration keys of tiered storage, and the constraints between them.</summary>
internal static class TieringKeys
{
    internal const string S3Scheme = "s3://";

    internal static SectionKey<BrokerOptions, TieringOptions> Root() =>
        new(
            "tiering",
            o => o.Tiering,
            "The object store for tiered storage and backup. Every broker of a cluster must use the same store.",
            Key(
                "url",
                new OptionalText(new Text("a URL such as s3://bucket/prefix or file:///path", IsStoreUrl)),
                o => o.Url,
                (o, v) => o.Url = v,
                "The store. Once it is set, every topic is uploaded unless it has `remote.storage.enable=false`. Null for no tiered storage and no backup."
            ),
            Key(
                "endpoint",
                new OptionalText(new Text("a URL such as https://host:9000", IsEndpoint)),
                o => o.Endpoint,
                (o, v) => o.Endpoint = v,
                "The address of an S3-compatible store. Null for Amazon S3."
            ),
            Key(
                "region",
                new Text("a region such as eu-west-1", IsName),
                o => o.Region,
                (o, v) => o.Region = v,
                "The bucket's region."
            ),
            Key(
                "pathStyle",
                new TrueOrFalse(),
                o => o.PathStyle,
                (o, v) => o.PathStyle = v,
                "Whether requests to `endpoint` have the bucket in the path. Set it to false for a store that needs the bucket in the host name."
            ),
            Key(
                "accessKey",
                new OptionalText(new Text("an access key id")),
                o => o.AccessKey,
                (o, v) => o.AccessKey = v,
                "The access key id."
            ),
            Key(
                "secretKey",
                new OptionalText(new Text("a secret key")),
                o => o.SecretKey,
                (o, v) => o.SecretKey = v,
                "The secret access key. Better kept in a file, or in the environment."
            ),
            Key(
                "secretKeyFile",
                new OptionalText(new Text("a file")),
                o => o.SecretKeyFile,
                (o, v) => o.SecretKeyFile = v,
                "A file with the secret access key. It is read at startup."
            ),
            Key(
                "ambientCredentials",
                new TrueOrFalse(),
                o => o.AmbientCredentials,
                (o, v) => o.AmbientCredentials = v,
                "Use the AWS SDK's default credential chain instead of a configured key: `AWS_*` variables, the shared profile, or the role of the container or instance."
            ),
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
            )
        );

    internal static void AddErrors(TieringOptions tiering, ConfigErrors errors)
    {
        if (!errors.IsValid("tiering.url"))
            return;
        var hasSecret = (tiering.SecretKey ?? tiering.SecretKeyFile) is not null;
        var hasKeys = hasSecret || tiering.AccessKey is not null;
        if (tiering.Url?.StartsWith(S3Scheme, StringComparison.Ordinal) != true)
        {
            if (hasKeys || tiering.AmbientCredentials || tiering.Endpoint is not null)
                errors.Add("tiering.url", "must be s3://bucket/prefix, because an S3 endpoint or credentials are set");
        }
        else if (tiering.AmbientCredentials && hasKeys)
            errors.Add("tiering.ambientCredentials", "cannot be combined with a configured key; remove one of them");
        else if (!tiering.AmbientCredentials && (tiering.AccessKey is null || !hasSecret))
            errors.Add(
                "tiering.url",
                "needs credentials; set tiering.accessKey and tiering.secretKeyFile, or tiering.ambientCredentials: true"
            );
        else if (tiering is { SecretKey: not null, SecretKeyFile: not null })
            errors.Add("tiering.secretKeyFile", "cannot be combined with tiering.secretKey; remove one of them");
    }

    private static bool IsStoreUrl(string text) =>
        text.StartsWith(S3Scheme, StringComparison.Ordinal)
            ? text[S3Scheme.Length..].TrimEnd('/').Split('/').All(IsName)
            : text.StartsWith("file:///", StringComparison.Ordinal)
                && Uri.TryCreate(text, UriKind.Absolute, out var url)
                && url is { Query: "", Fragment: "" };

    private static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };

    private static bool IsName(string text) =>
        text is not ("" or "." or "..")
        && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '=');

    private static ValueKey<TieringOptions, T> Key<T>(
        string name,
        ValueType<T> type,
        Func<TieringOptions, T> get,
        Action<TieringOptions, T> set,
        string doc
    ) => new(name, type, get, set, doc);
}
