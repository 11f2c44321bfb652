using Amazon.Runtime;

namespace RaftLog.S3;

/// <summary>Credentials that cannot change between the SDK's reads of the session token and of the keys.</summary>
internal sealed class FixedCredentials(ImmutableCredentials value) : AWSCredentials
{
    public override ImmutableCredentials GetCredentials() => value;
}
