namespace RaftLog.S3;

/// <summary>The part of an S3 bucket that a cluster uses.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Prefix">The start of every key: empty, or ending with a slash.</param>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Endpoint">The URL of a compatible store; null for Amazon S3.</param>
/// <param name="UsesPathStyle">True to put the bucket in the path instead of the host name.</param>
public sealed record S3Location(string Bucket, string Prefix, string Region, string? Endpoint, bool UsesPathStyle);
