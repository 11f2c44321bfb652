namespace RaftLog.Server.Configuration;

/// <summary>The <c>tiering</c> section. Every broker of a cluster must use the same object store.</summary>
public sealed class TieringOptions
{
    /// <summary>
    /// The store: <c>s3://bucket/prefix</c>, <c>azure://account/container/prefix</c> or <c>file:///path</c>. Null
    /// disables tiered storage and backup.
    /// </summary>
    public string? Url { get; set; }

    /// <summary>The URL of the store's API. Null selects Amazon S3 or the public Azure cloud.</summary>
    public string? Endpoint { get; set; }

    /// <summary>The bucket's region.</summary>
    public string Region { get; set; } = "us-east-1";

    /// <summary>
    /// Whether requests to <see cref="Endpoint"/> have the bucket in the path instead of the host name.
    /// </summary>
    public bool PathStyle { get; set; } = true;

    /// <summary>A PEM file with the CAs to trust in addition to the system's.</summary>
    public string? CaFile { get; set; }

    /// <summary>The access key id.</summary>
    public string? AccessKey { get; set; }

    /// <summary>A file with the access key id. A change takes effect at once.</summary>
    public string? AccessKeyFile { get; set; }

    /// <summary>The secret access key, or the Azure account key.</summary>
    public string? SecretKey { get; set; }

    /// <summary>A file with <see cref="SecretKey"/>. A change takes effect at once.</summary>
    public string? SecretKeyFile { get; set; }

    /// <summary>A file with an Azure shared access signature. A change takes effect at once.</summary>
    public string? SasTokenFile { get; set; }

    /// <summary>Whether to use the default AWS credential chain, or an Azure identity, instead of a key.</summary>
    public bool AmbientCredentials { get; set; }

    /// <summary>An AWS role to assume with the key or the ambient credentials.</summary>
    public string? RoleArn { get; set; }

    /// <summary>The key for SSE-KMS. Null selects the bucket's default encryption.</summary>
    public string? KmsKeyId { get; set; }

    /// <summary>The longest time until a committed record is part of the backup.</summary>
    public TimeSpan UploadInterval { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The shortest time for which an object stays after the backup has stopped referring to it.</summary>
    public TimeSpan DeleteDelay { get; set; } = TimeSpan.FromHours(1);

    /// <summary>The number of concurrent uploads. Each needs a buffer of up to 16 MiB.</summary>
    public int ConcurrentUploads { get; set; } = 2;

    /// <summary>The memory in bytes for records that are read from the store.</summary>
    public long CacheSize { get; set; } = 64 << 20;
}
