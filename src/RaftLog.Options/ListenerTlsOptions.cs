namespace RaftLog.Server.Configuration;

/// <summary>The <c>tls</c> section of a listener. Renewed files are taken up while the broker runs.</summary>
public sealed class ListenerTlsOptions
{
    /// <summary>
    /// A file with the certificate that clients see. PEM: followed by the intermediate ones that lead to its authority. Or PKCS#12, with its key.
    /// </summary>
    public string? Certificate { get; set; }

    /// <summary>A PEM file with the certificate's private key; null when it is in the same file as the certificate.</summary>
    public string? Key { get; set; }

    /// <summary>A file with the password of the key, or of the PKCS#12 file; null when there is none.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>The oldest TLS version that clients may use.</summary>
    public TlsVersion MinVersion { get; set; }

    /// <summary>Whether clients are asked for a certificate, which says who they are.</summary>
    public TlsClientAuth ClientAuth { get; set; }

    /// <summary>A PEM file with the authorities whose certificates are believed; required when clients are asked for one.</summary>
    public string? Ca { get; set; }

    /// <summary>
    /// A PEM file with certificates, or revocation lists, that are not believed although an authority in <see cref="Ca"/> has issued them; it may be empty.
    /// Connections that came in with one of them are closed within seconds. Null for none.
    /// </summary>
    public string? Withdrawn { get; set; }

    /// <summary>
    /// Kafka's <c>ssl.principal.mapping.rules</c>, which make a client's name from its certificate's subject: <c>RULE:CN=(.*?),.*/$1/L,DEFAULT</c>.
    /// Null takes the whole subject.
    /// </summary>
    public string? PrincipalRules { get; set; }

    /// <summary>The field of a client's certificate that <see cref="PrincipalRules"/> are applied to.</summary>
    public TlsPrincipalSource PrincipalFrom { get; set; }
}
