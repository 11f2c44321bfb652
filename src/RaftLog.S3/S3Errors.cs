using System.Net;
using Amazon.Runtime;
using RaftLog.Storage.Objects;

namespace RaftLog.S3;

/// <summary>Translates the SDK's exceptions into errors that name the setting to correct.</summary>
internal static class S3Errors
{
    internal static ObjectStoreException Translate(Exception failure, S3Settings settings, string key)
    {
        var (store, bucket) = (settings.Endpoint ?? $"Amazon S3 in {settings.Region}", settings.Bucket);
        if (failure is not AmazonServiceException { StatusCode: > 0 and var status, ErrorCode: var code })
            return StoreHttp.Unreachable(store, failure);
        if (code is "NoSuchKey" or "InvalidRange")
            return StoreHttp.NotFound(key);

        var detail = failure.Message.TrimEnd('.');
        var (accessKey, secretKey) = settings.Keys is null
            ? ("the ambient credentials", "their role")
            : ("tiering.accessKey", "tiering.secretKey");
        var message = code switch
        {
            "NoSuchBucket" => $"Bucket {bucket} does not exist at {store}. Create the bucket, or correct tiering.url.",
            "InvalidAccessKeyId" => $"{store} does not know the access key. Check {accessKey}.",
            "SignatureDoesNotMatch" => $"{store} rejected the request's signature. Check {accessKey} and {secretKey}.",
            "InvalidObjectState" => $"Object {key} is archived. Restore it, and remove the bucket's lifecycle rule.",
            "RequestTimeTooSkewed" => $"{store} rejected the request's time. Synchronize the broker's clock.",
            "AuthorizationHeaderMalformed" or "PermanentRedirect" =>
                $"Bucket {bucket} is not in region {settings.Region}: {detail}. Check tiering.region.",
            _ when code?.StartsWith("KMS.", StringComparison.Ordinal) == true
                    || detail.Contains("kms:", StringComparison.Ordinal) =>
                $"{store} cannot use the KMS key: {detail}. Check tiering.kmsKeyId. The broker needs kms:GenerateDataKey and kms:Decrypt.",
            _ when status is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized =>
                $"{store} denied access to bucket {bucket}: {detail}. Check tiering.url, {accessKey} and {secretKey}. The broker must be allowed to put, get, list and delete objects.",
            _ =>
                $"{store} returned HTTP {(int)status}: {detail}. Check the store's health, and that tiering.endpoint is its S3 API.",
        };

        // Amazon S3 reports these transient failures with HTTP 400.
        var isTransient =
            code
            is "RequestTimeout"
                or "IncompleteBody"
                or "BadDigest"
                or "XAmzContentSHA256Mismatch"
                or "KMS.ThrottlingException"
                or "ThrottlingException";
        return new(message, failure) { IsPermanent = !isTransient && StoreHttp.IsPermanent(status) };
    }
}
