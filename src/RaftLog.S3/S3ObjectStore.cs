using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using RaftLog.Records;
using RaftLog.Storage.Objects;

namespace RaftLog.S3;

/// <summary>An object store in an S3 bucket. The caller applies timeouts and retries.</summary>
public sealed class S3ObjectStore : IObjectStore, IDisposable
{
    private readonly S3Settings _settings;
    private readonly HttpClient _http;
    private readonly AwsCredentialSource _credentials;
    private Session? _session;
    private bool _needsMd5;

    /// <summary>Creates the store without sending a request.</summary>
    public S3ObjectStore(S3Settings settings)
    {
        (_settings, _http) = (settings, StoreHttp.CreateClient(settings.Authorities));
        _credentials = new(new(settings.Region, settings.Keys, settings.RoleArn, "tiering.roleArn"), _http);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Object Lock requires a checksum header. CRC-32C costs almost nothing, whereas MD5 costs more CPU time than the
    /// rest of the upload. Only a store that rejects the first and accepts the second gets MD5.
    /// </remarks>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        RunAsync(
            key,
            async client =>
            {
                var usesMd5 = _needsMd5;
                try
                {
                    await SendAsync(client, key, content, usesMd5, cancellationToken);
                }
                catch (AmazonS3Exception e)
                    when (!usesMd5
                        && e.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.NotImplemented
                        && S3Errors.Translate(e, _settings, key).IsPermanent
                    )
                {
                    await SendAsync(client, key, content, usesMd5: true, cancellationToken);
                    _needsMd5 = true;
                }
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken) =>
        RunAsync(
            key,
            async client =>
            {
                var request = new GetObjectRequest
                {
                    BucketName = _settings.Bucket,
                    Key = _settings.Prefix + key,
                    ByteRange = new ByteRange(position, position + destination.Length - 1),
                };
                using var response = await client.GetObjectAsync(request, cancellationToken);
                if (response.ContentLength > 0 && response.ContentLength < destination.Length)
                    throw ObjectStoreException.Missing(key);
                await response.ResponseStream.ReadExactlyAsync(destination, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var prefix = _settings.Prefix + folder;
        var request = new ListObjectsV2Request
        {
            BucketName = _settings.Bucket,
            Prefix = prefix,
            Delimiter = "/",
        };
        HashSet<StoredObject> children = [];
        await RunAsync(
            folder,
            async client =>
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
            },
            cancellationToken
        );

        // Some tools create an empty object with the name of the folder itself.
        return [.. children.Where(static child => child.Name.Length > 0)];
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(
                key,
                client => client.DeleteObjectAsync(_settings.Bucket, _settings.Prefix + key, cancellationToken),
                cancellationToken
            );
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            // Unlike Amazon S3, some stores report that the object was already deleted.
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    [SuppressMessage("Security", "CA5351", Justification = "Content-MD5 is a checksum, and the request is signed.")]
    private async Task SendAsync(
        AmazonS3Client client,
        string key,
        ReadOnlyMemory<byte> content,
        bool usesMd5,
        CancellationToken cancellationToken
    )
    {
        using var body = StoreHttp.BodyOf(content);
        var request = new PutObjectRequest
        {
            BucketName = _settings.Bucket,
            Key = _settings.Prefix + key,
            InputStream = body,
            ContentType = "application/octet-stream",

            // Some stores lack chunked signing.
            UseChunkEncoding = false,
        };
        if (usesMd5)
            request.MD5Digest = Convert.ToBase64String(MD5.HashData(content.Span));
        else
            request.ChecksumCRC32C = Base64Of(Crc32C.Compute(content.Span));
        if (_settings.KmsKeyId is { } kmsKey)
            (request.ServerSideEncryptionMethod, request.ServerSideEncryptionKeyManagementServiceKeyId) = (
                ServerSideEncryptionMethod.AWSKMS,
                kmsKey
            );
        await client.PutObjectAsync(request, cancellationToken);

        static string Base64Of(uint crc)
        {
            Span<byte> bytes = stackalloc byte[sizeof(uint)];
            BinaryPrimitives.WriteUInt32BigEndian(bytes, crc);
            return Convert.ToBase64String(bytes);
        }
    }

    private async Task RunAsync(string key, Func<AmazonS3Client, Task> request, CancellationToken cancellationToken)
    {
        try
        {
            // The caller may be on a socket thread, and so may the SDK's own requests for credentials.
            await Task.Yield();
            var credentials = await _credentials
                .GetAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await request(ClientFor(credentials));
        }
        catch (Exception e) when (e is not ObjectStoreException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw S3Errors.Translate(e, _settings, key);
        }
    }

    /// <summary>A replaced client needs no disposal, because all clients share the store's connections.</summary>
    private AmazonS3Client ClientFor(ImmutableCredentials credentials)
    {
        if (_session is { } current && current.Credentials.Equals(credentials))
            return current.Client;
        var config = SdkConfig.Create<AmazonS3Config>(_settings.Endpoint, _settings.Region, _http);
        config.ForcePathStyle = _settings is { UsesPathStyle: true, Endpoint: not null };
        return (_session = new(credentials, new AmazonS3Client(new FixedCredentials(credentials), config))).Client;
    }

    private sealed record Session(ImmutableCredentials Credentials, AmazonS3Client Client);
}
