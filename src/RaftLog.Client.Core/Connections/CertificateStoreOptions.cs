using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client;

/// <summary>
/// Selects a certificate in an <see cref="X509Store"/>, by either thumbprint or subject. The store is searched for each
/// new connection.
/// </summary>
public sealed record CertificateStoreOptions
{
    /// <summary>The store's location. Defaults to the current user's.</summary>
    public StoreLocation Location { get; set; } = StoreLocation.CurrentUser;

    /// <summary>
    /// The store's name; null for <c>My</c> with a client certificate, and for <c>Root</c> with a CA.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>The SHA-1 or SHA-256 thumbprint in hexadecimal. Case, spaces and colons are ignored.</summary>
    public string? Thumbprint { get; set; }

    /// <summary>
    /// The whole common name (<c>billing</c>) or distinguished name (<c>CN=billing, O=Shop</c>). If several valid
    /// client certificates match, the newest is used. All matching CAs are trusted.
    /// </summary>
    public string? Subject { get; set; }

    /// <summary>
    /// The thumbprint's digits. The certificate dialog of Windows copies an invisible left-to-right mark with them.
    /// </summary>
    internal string? ThumbprintDigits =>
        Thumbprint is null ? null : string.Concat(Thumbprint.Where(static c => c is not (' ' or ':' or '\u200e')));

    /// <exception cref="ArgumentException">An option is missing or invalid.</exception>
    internal void Check(string path)
    {
        if (!Enum.IsDefined(Location))
            throw new ArgumentException($"{path}.Location must be CurrentUser or LocalMachine.");
        if (Name is { Length: 0 })
            throw new ArgumentException($"{path}.Name is empty: leave it null for the default store.");
        if ((Thumbprint is null) == string.IsNullOrEmpty(Subject))
            throw new ArgumentException($"{path} needs either Thumbprint or Subject: set exactly one.");
        if (ThumbprintDigits is { } digits && (digits.Length is not (40 or 64) || !digits.All(char.IsAsciiHexDigit)))
            throw new ArgumentException($"{path}.Thumbprint must have 40 (SHA-1) or 64 (SHA-256) hexadecimal digits.");
    }
}
