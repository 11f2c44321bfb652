using System.Buffers.Text;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using RaftLog.Storage.Objects;

namespace RaftLog.Azure;

/// <summary>Provides the SDK's client for the current credentials. Thread-safe.</summary>
internal sealed class AzureClients(AzureSettings settings, HttpClient http)
{
    private readonly Lock _lock = new();
    private (string? Secret, BlobContainerClient? Client) _current;

    /// <exception cref="ObjectStoreException">The account key is malformed.</exception>
    internal BlobContainerClient Get()
    {
        var secret = settings.Secret?.Invoke();
        lock (_lock)
        {
            if (_current.Client is null || _current.Secret != secret)
                _current = (secret, Create(secret));
            return _current.Client;
        }
    }

    private BlobContainerClient Create(string? secret)
    {
        // The SDK's newest API version reaches some regions and Azurite only months later.
        var options = Configure(new BlobClientOptions(BlobClientOptions.ServiceVersion.V2025_01_05));
        var url = new Uri($"{settings.ServiceUrl}/{settings.Container}");
        if (secret is null)
            return new(url, Identity(), options);
        if (settings.UsesSas)
            return new(url, new AzureSasCredential(secret), options);
        return Base64.IsValid(secret)
            ? new(url, new StorageSharedKeyCredential(settings.Account, secret), options)
            : throw new ObjectStoreException(
                "The Azure account key is not Base64. Check tiering.secretKey; a SAS belongs in tiering.sasTokenFile."
            )
            {
                IsPermanent = true,
            };
    }

    /// <summary>Selects one identity. DefaultAzureCredential would also run developer tools, and hide errors.</summary>
    private TokenCredential Identity()
    {
        // Instance discovery would ask the public cloud about the configured AZURE_AUTHORITY_HOST.
        if (Environment.GetEnvironmentVariable("AZURE_FEDERATED_TOKEN_FILE") is { Length: > 0 })
            return new WorkloadIdentityCredential(
                Configure(new WorkloadIdentityCredentialOptions { DisableInstanceDiscovery = true })
            );
        var id = Environment.GetEnvironmentVariable("AZURE_CLIENT_ID") is { Length: > 0 } clientId
            ? ManagedIdentityId.FromUserAssignedClientId(clientId)
            : ManagedIdentityId.SystemAssigned;
        return new ManagedIdentityCredential(Configure(new ManagedIdentityCredentialOptions(id)));
    }

    private T Configure<T>(T options)
        where T : ClientOptions
    {
        options.Transport = new HttpClientTransport(http);
        options.Retry.MaxRetries = 0;

        // The caller times out a blob request that stalls. The SDK also requests tokens in the background.
        options.Retry.NetworkTimeout =
            options is BlobClientOptions ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(8);
        options.Diagnostics.IsLoggingEnabled = false;
        options.Diagnostics.IsDistributedTracingEnabled = false;
        return options;
    }
}
