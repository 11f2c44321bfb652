using System.Net;
using System.Runtime.InteropServices;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using RaftLog.Storage.Objects;

namespace RaftLog.S3;

/// <summary>An object store in an S3 bucket. The caller applies timeouts and retries.</summary>
public sealed class S3ObjectStore : IObjectStore, IDisposable
{
    private readonly S3Location _location;
    private readonly Lazy<AmazonS3Client> _client;

    private S3ObjectStore(S3Location location, Func<AmazonS3Config, AmazonS3Client> connect) =>
        (_location, _client) = (location, new(() => connect(ConfigOf(location)), LazyThreadSafetyMode.PublicationOnly));

    /// <summary>Creates a store that signs requests with an access key.</summary>
    public static S3ObjectStore WithKeys(S3Location location, string accessKey, string secretKey) =>
        new(location, config => new AmazonS3Client(new BasicAWSCredentials(accessKey, secretKey), config));

    /// <summary>Creates a store that uses the SDK's default credential chain.</summary>
    public static S3ObjectStore WithAmbientCredentials(S3Location location) =>
        new(location, static config => new AmazonS3Client(config));

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        RunAsync(key, async client =>
        {
            using var body =
                MemoryMarshal.TryGetArray(content, out var bytes) && bytes.Array is { } array
                    ? new MemoryStream(array, bytes.Offset, bytes.Count, writable: false)
                    : new MemoryStream(content.ToArray());
            var request = new PutObjectRequest
            {
                BucketName = _location.Bucket,
                Key = _location.Prefix + key,
                InputStream = body,
                ContentType = "application/octet-stream",

                // Some stores lack chunked signing. The signature's SHA-256 of the body protects the upload.
                UseChunkEncoding = false,
            };
            await client.PutObjectAsync(request, cancellationToken);
        });

    /// <inheritdoc/>
    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken) =>
        RunAsync(key, async client =>
        {
            var request = new GetObjectRequest
            {
                BucketName = _location.Bucket,
                Key = _location.Prefix + key,
                ByteRange = new ByteRange(position, position + destination.Length - 1),
            };
            using var response = await client.GetObjectAsync(request, cancellationToken);
            if (response.ContentLength > 0 && response.ContentLength < destination.Length)
                throw ObjectStoreException.Missing(key);
            await response.ResponseStream.ReadExactlyAsync(destination, cancellationToken);
        });

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var prefix = _location.Prefix + folder;
        var request = new ListObjectsV2Request
        {
            BucketName = _location.Bucket,
            Prefix = prefix,
            Delimiter = "/",
        };
        HashSet<StoredObject> children = [];
        await RunAsync(folder, async client =>
        {
            do
            {
                var page = await client.ListObjectsV2Async(request, cancellationToken);
                foreach (var item in page.S3Objects ?? [])
                    children.Add(new StoredObject(item.Key[prefix.Length..], item.Size ?? 0));
                foreach (var subfolder in page.CommonPrefixes ?? [])
                    children.Add(new StoredObject(subfolder[prefix.Length..], 0));
                request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
            } while (request.ContinuationToken is not null);
        });

        // Some tools create an empty object with the name of the folder itself.
        return [.. children.Where(static child => child.Name.Length > 0)];
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(key, client =>
                client.DeleteObjectAsync(_location.Bucket, _location.Prefix + key, cancellationToken)
            );
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            // Unlike Amazon S3, some stores report that the object was already deleted.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

    private static AmazonS3Config ConfigOf(S3Location location)
    {
        // Set the destination first. Without one, the SDK would ask the instance metadata service for a region.
        var config = location.Endpoint is { } endpoint
            ? new AmazonS3Config { ServiceURL = endpoint, AuthenticationRegion = location.Region }
            : new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(location.Region) };
        config.DefaultConfigurationMode = DefaultConfigurationMode.Standard;
        config.IgnoreConfiguredEndpointUrls = true;
        config.ForcePathStyle = location.UsesPathStyle;
        config.HttpClientFactory = new ThreadPoolHttpClientFactory();
        config.MaxErrorRetry = 0;
        config.BufferSize = 64 << 10;

        // Other stores reject the checksum trailers that the SDK sends by default (aws-sdk-net#3615).
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return config;
    }

    private async Task RunAsync(string key, Func<AmazonS3Client, Task> request)
    {
        try
        {
            // The broker completes socket operations inline. Signing and verifying must not use a socket thread.
            await Task.Yield();
            await request(_client.Value);
            await Task.Yield();
        }
        catch (AmazonS3Exception e) when (e.ErrorCode is "NoSuchKey" or "InvalidRange")
        {
            throw ObjectStoreException.Missing(key);
        }
        catch (Exception e) when (e is not (OperationCanceledException or ObjectStoreException))
        {
            throw new ObjectStoreException(Describe(e), e)
            {
                IsPermanent =
                    e
                        is AmazonServiceException
                        {
                            StatusCode: >= HttpStatusCode.MultipleChoices
                                and < HttpStatusCode.InternalServerError
                                and not (
                                    HttpStatusCode.RequestTimeout
                                    or HttpStatusCode.Conflict
                                    or HttpStatusCode.TooManyRequests
                                ),
                            ErrorCode: not "RequestTimeout"
                        },
            };
        }
    }

    private string Describe(Exception failure)
    {
        var (store, bucket) = (_location.Endpoint ?? $"Amazon S3 in {_location.Region}", _location.Bucket);
        var detail = failure.Message.TrimEnd('.');
        return failure switch
        {
            AmazonS3Exception { ErrorCode: "NoSuchBucket" } =>
                $"Bucket {bucket} does not exist at {store}. Create the bucket, or correct tiering.url.",
            AmazonS3Exception { ErrorCode: "InvalidAccessKeyId" } =>
                $"{store} does not know the access key. Check tiering.accessKey.",
            AmazonS3Exception { ErrorCode: "SignatureDoesNotMatch" } =>
                $"{store} rejected the request's signature. Check tiering.secretKey.",
            AmazonS3Exception { ErrorCode: "AuthorizationHeaderMalformed" or "PermanentRedirect" } =>
                $"Bucket {bucket} is not in region {_location.Region}: {detail}. Check tiering.region.",
            AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized } =>
                $"{store} denied access to bucket {bucket}: {detail}. Check tiering.url, tiering.accessKey and tiering.secretKey. The key must be allowed to put, get, list and delete objects.",
            AmazonServiceException { StatusCode: > 0 and var status } =>
                $"{store} returned HTTP {(int)status}: {detail}. Check the store's health, and that tiering.endpoint is its S3 API.",
            AmazonClientException =>
                $"A request to {store} failed: {detail}. Check the credentials and tiering.endpoint.",
            _ =>
                $"{store} cannot be reached: {failure.GetBaseException().Message.TrimEnd('.')}. Check tiering.endpoint and the network.",
        };
    }
}
