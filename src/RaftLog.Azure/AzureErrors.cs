using System.Net;
using Azure;
using Azure.Identity;
using RaftLog.Storage.Objects;

namespace RaftLog.Azure;

/// <summary>Translates the SDK's exceptions into errors that name the setting to correct.</summary>
internal static class AzureErrors
{
    internal static ObjectStoreException Translate(Exception failure, AzureSettings settings, string key)
    {
        var (store, container) = (settings.ServiceUrl, settings.Container);
        if (failure is AuthenticationFailedException)
            return StoreHttp.HandshakeFailure("Azure's token service", failure)
                ?? new(
                    $"An Azure token cannot be obtained: {FirstLine(failure.GetBaseException())}. Check the AZURE_* variables, and that the broker has a workload identity or a managed identity.",
                    failure
                );
        if (failure is not RequestFailedException { Status: > 0, ErrorCode: var code } response)
            return StoreHttp.Unreachable(store, failure);
        if (code is "BlobNotFound" or "InvalidRange")
            return StoreHttp.NotFound(key);

        var (status, detail) = ((HttpStatusCode)response.Status, $"{code ?? "no error code"}: {FirstLine(failure)}");
        var credentials = settings switch
        {
            { Secret: null } => "that the identity has the role Storage Blob Data Contributor",
            { UsesSas: true } =>
                "that the SAS in tiering.sasTokenFile has not expired, and permits read, write, delete and list",
            _ => "tiering.secretKey",
        };
        var message = (code, status) switch
        {
            ("ContainerNotFound", _) =>
                $"Container {container} does not exist at {store}. Create the container, or correct tiering.url.",
            (_, HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized) =>
                $"{store} denied access to container {container} ({detail}). Check tiering.url and {credentials}.",
            ("BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold" or "BlobArchived", _) =>
                $"Blob {key} is locked or archived ({detail}). Remove the container's immutability or lifecycle policy.",
            _ =>
                $"{store} returned HTTP {response.Status} ({detail}). Check the store's health, and that tiering.endpoint is its blob service.",
        };
        return new(message, failure) { IsPermanent = code != "Md5Mismatch" && StoreHttp.IsPermanent(status) };
    }

    /// <summary>The SDK appends the whole response, which may quote the signed request.</summary>
    private static string FirstLine(Exception failure) => failure.Message.Split('\n')[0].TrimEnd('.', '\r', ' ');
}
