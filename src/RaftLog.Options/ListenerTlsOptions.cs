namespace RaftLog.Server.Configuration;

/// <summary>The <c>tls</c> section of a listener. Changed files are reloaded without a restart.</summary>
public sealed class ListenerTlsOptions
{
    /// <summary>
    /// The server certificate file: either a PEM file with the certificate followed by any intermediate certificates,
    /// or a PKCS#12 file that includes the private key.
    /// </summary>
    public string? Certificate { get; set; }

    /// <summary>
    /// A PEM file with the certificate's private key; null when it is in the same file as the certificate.
    /// </summary>
    public string? Key { get; set; }

    /// <summary>A file with the password of the key, or of the PKCS#12 file; null when there is none.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>The oldest TLS version that clients may use.</summary>
    public TlsVersion MinVersion { get; set; }

    /// <summary>Whether clients authenticate with a certificate (mutual TLS).</summary>
    public TlsClientAuth ClientAuth { get; set; }

    /// <summary>
    /// A PEM file with the CAs trusted for client certificates. Required when client certificates are requested.
    /// </summary>
    public string? Ca { get; set; }

    /// <summary>
    /// A PEM file with revoked certificates or CRLs for the CAs in <see cref="Ca"/>; it may be empty. Connections that
    /// used a revoked certificate are closed within seconds. Null for none.
    /// </summary>
    public string? Revoked { get; set; }

    /// <summary>
    /// Kafka's <c>ssl.principal.mapping.rules</c>, which map a client certificate's subject to a principal name:
    /// <c>RULE:CN=(.*?),.*/$1/L,DEFAULT</c>. Null uses the whole subject.
    /// </summary>
    public string? PrincipalRules { get; set; }

    /// <summary>The field of a client's certificate that <see cref="PrincipalRules"/> are applied to.</summary>
    public TlsPrincipalSource PrincipalFrom { get; set; }
}
