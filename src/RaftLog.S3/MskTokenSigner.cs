using System.Buffers.Text;
using System.Text;
using Amazon;
using Amazon.Runtime.Signing;
using RaftLog.Storage.Objects;

namespace RaftLog.S3;

/// <summary>
/// Creates the OAUTHBEARER tokens of Amazon MSK's IAM authentication. A token is a presigned URL, which is never
/// requested. Thread-safe.
/// </summary>
public sealed class MskTokenSigner : IDisposable
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    private readonly HttpClient _http = StoreHttp.CreateClient(null);
    private readonly AwsCredentialSource _credentials;
    private readonly string _region;
    private readonly TimeProvider _calendar;

    /// <summary>Creates the signer without sending a request.</summary>
    public MskTokenSigner(AwsIdentity identity, TimeProvider calendar)
    {
        ArgumentNullException.ThrowIfNull(identity);
        (_credentials, _region, _calendar) = (new(identity, _http), identity.Region, calendar);
    }

    /// <summary>Returns a new token.</summary>
    /// <exception cref="ObjectStoreException">No credentials are available.</exception>
    public async Task<string> SignAsync(CancellationToken cancellationToken)
    {
        var signed = await AWSSigV4Signer.PresignAsync(
            new AWSSigningRequest
            {
                HttpMethod = HttpMethod.Get,
                RequestUri = new Uri($"https://kafka.{_region}.amazonaws.com/?Action=kafka-cluster%3AConnect"),
            },
            new AWSSigV4Parameters
            {
                Credentials = new FixedCredentials(await _credentials.GetAsync(cancellationToken)),
                Region = RegionEndpoint.GetBySystemName(_region),
                Service = "kafka-cluster",
                SignedAt = _calendar.GetUtcNow().UtcDateTime,
            },
            Lifetime,
            cancellationToken
        );

        // MSK expects the user agent, and outside the signature.
        return Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{signed.Uri.AbsoluteUri}&User-Agent=raftlog"));
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();
}
