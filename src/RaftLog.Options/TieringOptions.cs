namespace RaftLog.Server.Configuration;

/// <summary>The <c>tiering</c> section. Every broker of a cluster must use the same object store.</summary>
public sealed class TieringOptions
{
    /// <summary>
    /// The store: <c>s3://bucket/prefix</c> or <c>file:///path</c>. Null disables tiered storage and backup.
    /// </summary>
    public string? Url { get; set; }

    /// <summary>The URL of an S3-compatible store. Null selects Amazon S3.</summary>
    public string? Endpoint { get; set; }

    /// <summary>The bucket's region.</summary>
    public string Region { get; set; } = "us-east-1";

    /// <summary>
    /// Whether requests to <see cref="Endpoint"/> have the bucket in the path instead of the host name.
    /// </summary>
    public bool PathStyle { get; set; } = true;

    /// <summary>The access key id.</summary>
    public string? AccessKey { get; set; }

    /// <summary>The secret access key.</summary>
    public string? SecretKey { get; set; }

    /// <summary>A file with the secret access key.</summary>
    public string? SecretKeyFile { get; set; }

    /// <summary>Whether to use the AWS SDK's default credential chain instead of a configured key.</summary>
    public bool AmbientCredentials { get; set; }

    /// <summary>The longest time until a committed record is part of the backup.</summary>
    public TimeSpan UploadInterval { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The shortest time for which an object stays after the backup has stopped referring to it.</summary>
    public TimeSpan DeleteDelay { get; set; } = TimeSpan.FromHours(1);

    /// <summary>The number of concurrent uploads. Each needs a buffer of up to 16 MiB.</summary>
    public int ConcurrentUploads { get; set; } = 2;

    /// <summary>The memory in bytes for records that are read from the store.</summary>
    public long CacheSize { get; set; } = 64 << 20;
}
