using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;
using RaftLog.Storage.Objects;

namespace RaftLog.S3;

/// <summary>Provides the credentials that sign requests, and renews them. Thread-safe.</summary>
/// <remarks>
/// The SDK's default chain finds the ambient credentials, but this class calls STS. The SDK would load its STS client
/// by reflection, which Native AOT lacks, and would not use the caller's HTTP client.
/// </remarks>
internal sealed class AwsCredentialSource
{
    private const string SessionName = "raftlog";

    /// <summary>The shortest that STS grants, because a revoked session stays in use until its renewal.</summary>
    private const int SessionSeconds = 900;

    private readonly AwsIdentity _identity;
    private readonly HttpClient _http;
    private readonly ConditionalWeakTable<AWSCredentials, AWSCredentials> _replacements = [];
    private volatile Role? _role;
    private volatile Chain? _chain;

    internal AwsCredentialSource(AwsIdentity identity, HttpClient http) => (_identity, _http) = (identity, http);

    /// <exception cref="ObjectStoreException">No credentials are available.</exception>
    internal async Task<ImmutableCredentials> GetAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await (_identity.RoleArn is { } arn ? GetRoleAsync(arn) : GetBaseAsync()).WaitAsync(
                cancellationToken
            );
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var detail = (e is AmazonServiceException { StatusCode: > 0 } ? e : e.GetBaseException())
                .Message.ReplaceLineEndings(" ")
                .TrimEnd('.', ' ');
            throw StoreHttp.HandshakeFailure("STS", e)
                ?? new ObjectStoreException(
                    $"AWS credentials cannot be obtained: {detail}. Check the AWS_* variables, {_identity.RoleKey} and the role's trust policy.",
                    e
                )
                {
                    IsPermanent =
                        e
                            is AmazonSecurityTokenServiceException
                            {
                                ErrorCode: not ("Throttling" or "IDPCommunicationError")
                            } sts
                        && StoreHttp.IsPermanent(sts.StatusCode),
                };
        }
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>
    /// The SDK does not notice that this file is replaced. The handle follows the links of a mounted secret.
    /// </summary>
    private static DateTime? ReadCredentialsFileTime()
    {
        var path = Variable("AWS_SHARED_CREDENTIALS_FILE")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".aws", "credentials");
        if (!File.Exists(path))
            return null;
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return File.GetLastWriteTimeUtc(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The chain reports the file, if it needs it.
            return null;
        }
    }

    /// <summary>New keys start a new session, because the old one may have been revoked with the old keys.</summary>
    private async Task<ImmutableCredentials> GetRoleAsync(string arn)
    {
        var (role, keys) = (_role, (_identity.Keys?.Invoke(), ReadCredentialsFileTime()));
        if (role is null || role.Keys != keys)
            _role = role = new(
                AssumeRole(GetBaseAsync, arn, SessionName, new() { DurationSeconds = SessionSeconds }),
                keys
            );
        return await role.Session.GetCredentialsAsync();
    }

    private async Task<ImmutableCredentials> GetBaseAsync()
    {
        if (_identity.Keys?.Invoke() is var (accessKey, secretKey))
            return new ImmutableCredentials(accessKey, secretKey, token: null);

        var (chain, writtenAt) = (_chain, ReadCredentialsFileTime());
        if (chain is null || chain.WrittenAt != writtenAt)
            _chain = chain = new(new(), writtenAt);

        // The chain returns the same instance until a profile changes.
        var found = await chain.Resolver.ResolveIdentityAsync(null);
        return await _replacements.GetValue(found, Replace).GetCredentialsAsync();
    }

    private AWSCredentials Replace(AWSCredentials found) =>
        found switch
        {
            AssumeRoleWithWebIdentityCredentials web => AssumeRoleWithWebIdentity(web),
            AssumeRoleAWSCredentials role => AssumeRole(
                Replace(role.SourceCredentials).GetCredentialsAsync,
                role.RoleArn,
                role.RoleSessionName,
                role.Options
            ),
            _ => found,
        };

    private RoleSession AssumeRoleWithWebIdentity(AssumeRoleWithWebIdentityCredentials web) =>
        new(async cancellationToken =>
        {
            using var sts = ConnectToSts(new AnonymousAWSCredentials());
            var request = new AssumeRoleWithWebIdentityRequest
            {
                RoleArn = web.RoleArn,
                RoleSessionName = web.RoleSessionName,
                WebIdentityToken = (await File.ReadAllTextAsync(web.WebIdentityTokenFile, cancellationToken)).Trim(),
            };
            return (await sts.AssumeRoleWithWebIdentityAsync(request, cancellationToken)).Credentials;
        });

    private RoleSession AssumeRole(
        Func<Task<ImmutableCredentials>> source,
        string arn,
        string sessionName,
        AssumeRoleAWSCredentialsOptions? options
    ) =>
        new(async cancellationToken =>
        {
            using var sts = ConnectToSts(new FixedCredentials(await source()));
            var request = new AssumeRoleRequest
            {
                RoleArn = arn,
                RoleSessionName = sessionName,
                ExternalId = options?.ExternalId,
                DurationSeconds = options?.DurationSeconds,
            };
            return (await sts.AssumeRoleAsync(request, cancellationToken)).Credentials;
        });

    private AmazonSecurityTokenServiceClient ConnectToSts(AWSCredentials caller) =>
        new(
            caller,
            SdkConfig.Create<AmazonSecurityTokenServiceConfig>(
                Variable("AWS_ENDPOINT_URL_STS") ?? Variable("AWS_ENDPOINT_URL"),
                Variable("AWS_REGION") ?? _identity.Region,
                _http
            )
        );

    /// <summary>The SDK's default chain and its cache, for one version of the credentials file.</summary>
    private sealed record Chain(DefaultAWSCredentialsIdentityResolver Resolver, DateTime? WrittenAt);

    private sealed record Role(RoleSession Session, ((string, string)? Own, DateTime? FileWrittenAt) Keys);

    /// <summary>A role's temporary credentials, which the base class renews in the background.</summary>
    private sealed class RoleSession : RefreshingAWSCredentials
    {
        private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

        private readonly Func<CancellationToken, Task<Credentials>> _assume;

        internal RoleSession(Func<CancellationToken, Task<Credentials>> assume) =>
            (_assume, PreemptExpiryTime) = (assume, TimeSpan.FromMinutes(5));

        protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
        {
            using var timeout = new CancellationTokenSource(RequestTimeout);
            try
            {
                var issued = await _assume(timeout.Token);
                return new(
                    new(issued.AccessKeyId, issued.SecretAccessKey, issued.SessionToken),
                    issued.Expiration ?? default
                );
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException("STS did not respond.");
            }
        }
    }
}
