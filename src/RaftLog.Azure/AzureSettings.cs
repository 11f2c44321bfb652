using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Azure;

/// <summary>The part of a blob container that a cluster uses, and the way to access it.</summary>
/// <param name="Account">The storage account's name.</param>
/// <param name="Container">The container's name.</param>
/// <param name="Prefix">The start of every key: empty, or ending with a slash.</param>
/// <param name="Endpoint">The URL of the account's blob service; null for the public Azure cloud.</param>
/// <param name="Secret">Returns the current account key or SAS. Null selects a workload or managed identity.</param>
public sealed record AzureSettings(
    string Account,
    string Container,
    string Prefix,
    string? Endpoint,
    Func<string>? Secret
)
{
    /// <summary>True if <see cref="Secret"/> returns a shared access signature instead of an account key.</summary>
    public bool UsesSas { get; init; }

    /// <summary>The CAs to trust in addition to the system's; null for none.</summary>
    public X509Certificate2Collection? Authorities { get; init; }

    internal string ServiceUrl => Endpoint?.TrimEnd('/') ?? $"https://{Account}.blob.core.windows.net";
}
