using System.Security.Cryptography.X509Certificates;

namespace RaftLog.S3;

/// <summary>The part of an S3 bucket that a cluster uses, and the way to access it.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Prefix">The start of every key: empty, or ending with a slash.</param>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Endpoint">The URL of a compatible store; null for Amazon S3.</param>
/// <param name="Keys">Returns the current keys. Null selects the SDK's default credential chain.</param>
public sealed record S3Settings(
    string Bucket,
    string Prefix,
    string Region,
    string? Endpoint,
    Func<(string AccessKey, string SecretKey)>? Keys
)
{
    /// <summary>True to put the bucket in the path instead of the host name of <see cref="Endpoint"/>.</summary>
    public bool UsesPathStyle { get; init; } = true;

    /// <summary>The role to assume with the keys or the ambient credentials; null for none.</summary>
    public string? RoleArn { get; init; }

    /// <summary>The key for SSE-KMS; null for the bucket's default encryption.</summary>
    public string? KmsKeyId { get; init; }

    /// <summary>The CAs to trust in addition to the system's; null for none.</summary>
    public X509Certificate2Collection? Authorities { get; init; }
}
