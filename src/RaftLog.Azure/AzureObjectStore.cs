using Azure;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using RaftLog.Storage.Objects;

namespace RaftLog.Azure;

/// <summary>An object store in an Azure blob container. The caller applies timeouts and retries.</summary>
public sealed class AzureObjectStore : IObjectStore, IDisposable
{
    private readonly AzureSettings _settings;
    private readonly HttpClient _http;
    private readonly AzureClients _clients;

    /// <summary>Creates the store without sending a request.</summary>
    public AzureObjectStore(AzureSettings settings)
    {
        (_settings, _http) = (settings, StoreHttp.CreateClient(settings.Authorities));
        _clients = new AzureClients(settings, _http);
    }

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        RunAsync(
            key,
            async container =>
            {
                // The signature does not cover the body. One request leaves no uncommitted blocks behind.
                using var body = StoreHttp.BodyOf(content);
                var options = new BlobUploadOptions
                {
                    TransferValidation = new() { ChecksumAlgorithm = StorageChecksumAlgorithm.MD5 },
                    TransferOptions = new() { InitialTransferSize = int.MaxValue },
                };
                await BlobOf(container, key).UploadAsync(body, options, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken) =>
        RunAsync(
            key,
            async container =>
            {
                var options = new BlobDownloadOptions { Range = new HttpRange(position, destination.Length) };
                using var blob = (
                    await BlobOf(container, key).DownloadStreamingAsync(options, cancellationToken)
                ).Value;
                if (blob.Details.ContentLength < destination.Length)
                    throw ObjectStoreException.Missing(key);
                await blob.Content.ReadExactlyAsync(destination, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var prefix = _settings.Prefix + folder;
        HashSet<StoredObject> children = [];
        await RunAsync(
            folder,
            async container =>
            {
                await foreach (
                    var item in container.GetBlobsByHierarchyAsync(
                        BlobTraits.None,
                        BlobStates.None,
                        "/",
                        prefix,
                        cancellationToken
                    )
                )
                    children.Add(
                        item.IsPrefix
                            ? new(item.Prefix[prefix.Length..], 0)
                            : new(item.Blob.Name[prefix.Length..], item.Blob.Properties.ContentLength ?? 0)
                    );
            },
            cancellationToken
        );

        // Some tools create an empty blob with the name of the folder itself.
        return [.. children.Where(static child => child.Name.Length > 0)];
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(
                key,
                container =>
                    BlobOf(container, key)
                        .DeleteAsync(DeleteSnapshotsOption.IncludeSnapshots, cancellationToken: cancellationToken),
                cancellationToken
            );
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            // The blob was already deleted. DeleteIfExistsAsync would also accept a missing container.
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private BlockBlobClient BlobOf(BlobContainerClient container, string key) =>
        container.GetBlockBlobClient(_settings.Prefix + key);

    private async Task RunAsync(
        string key,
        Func<BlobContainerClient, Task> request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            // The caller may be on a socket thread.
            await Task.Yield();
            await request(_clients.Get());
        }
        catch (Exception e) when (e is not ObjectStoreException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw AzureErrors.Translate(e, _settings, key);
        }
    }
}
