namespace RaftLog.S3;

/// <summary>The identity with which requests to AWS are signed.</summary>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Keys">Returns the current keys. Null selects the SDK's default credential chain.</param>
/// <param name="RoleArn">The role to assume with those credentials; null for none.</param>
/// <param name="RoleKey">The config key of the role, for errors.</param>
public sealed record AwsIdentity(
    string Region,
    Func<(string AccessKey, string SecretKey)>? Keys,
    string? RoleArn,
    string RoleKey
);
