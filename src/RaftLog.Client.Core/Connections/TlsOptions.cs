using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client;

/// <summary>
/// TLS encryption and trust options. Files are reloaded for each new connection, so renewed certificates take effect
/// automatically. The client does not download from URLs in certificates and does not check revocation.
/// </summary>
/// <remarks>
/// The trusted CAs and the client certificate each have at most one source: a file, PEM text, objects, a store or a
/// callback. The client never disposes the application's certificate objects; keep them alive while it uses them.
/// </remarks>
public sealed record TlsOptions
{
    internal const string PemStart = "-----BEGIN ";

    /// <summary>False to disable TLS while keeping these options.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>A PEM file with the trusted root or intermediate CAs; null for the system trust store.</summary>
    public string? CaFile { get; set; }

    /// <summary>The trusted CAs as PEM text.</summary>
    public string? CaPem { get; set; }

    /// <summary>The trusted CAs as objects.</summary>
    public X509Certificate2Collection? CaCertificates { get; set; }

    /// <summary>The trusted CAs in a certificate store. Other CAs in that store are not trusted.</summary>
    public CertificateStoreOptions? CaStore { get; set; }

    /// <summary>Returns the trusted CAs; called like <see cref="CertificateProvider"/>.</summary>
    public Func<CancellationToken, ValueTask<X509Certificate2Collection>>? CaProvider { get; set; }

    /// <summary>
    /// The client certificate file for mutual TLS: either PEM, followed by any intermediate certificates, or PKCS#12
    /// with its key.
    /// </summary>
    public string? CertificateFile { get; set; }

    /// <summary>A PEM file with the private key; null if the key is in <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>The client certificate as PEM text, followed by any intermediate certificates.</summary>
    public string? CertificatePem { get; set; }

    /// <summary>The private key as PEM text; null when it is in <see cref="CertificatePem"/>.</summary>
    public string? KeyPem { get; set; }

    /// <summary>The client certificate as an object, with its private key.</summary>
    public X509Certificate2? Certificate { get; set; }

    /// <summary>The client certificate in a certificate store.</summary>
    public CertificateStoreOptions? CertificateStore { get; set; }

    /// <summary>
    /// Returns the current client certificate with its private key, for rotation. It is called for each new connection,
    /// possibly concurrently, and must return within <see cref="RaftLogClientOptions.ConnectTimeout"/>: cache the
    /// certificate if loading it is slow. If it throws, the client retries.
    /// </summary>
    public Func<CancellationToken, ValueTask<X509Certificate2>>? CertificateProvider { get; set; }

    /// <summary>
    /// Intermediate certificates to send with the client certificate, in addition to those in its file or PEM text.
    /// </summary>
    public X509Certificate2Collection? IntermediateCertificates { get; set; }

    /// <summary>The password of an encrypted key, or of the PKCS#12 file.</summary>
    public string? KeyPassword { get; set; }

    /// <summary>
    /// The host name to verify in every broker's certificate; null for the host that the client connects to. Use it for
    /// brokers behind a tunnel or proxy.
    /// </summary>
    public string? ServerName { get; set; }

    /// <summary>Describes the options without the password and PEM text.</summary>
    public override string ToString() =>
        Enabled ? $"TLS (CaFile = {CaFile}, CertificateFile = {CertificateFile}, ServerName = {ServerName})" : "off";

    /// <summary>A copy that later changes to these options do not affect.</summary>
    internal TlsOptions Copy() =>
        this with
        {
            CaCertificates = CaCertificates is null ? null : new X509Certificate2Collection(CaCertificates),
            CaStore = CaStore is null ? null : CaStore with { },
            CertificateStore = CertificateStore is null ? null : CertificateStore with { },
            IntermediateCertificates = IntermediateCertificates is null
                ? null
                : new X509Certificate2Collection(IntermediateCertificates),
        };

    /// <exception cref="ArgumentException">The options are invalid or conflict.</exception>
    internal void Check()
    {
        CheckAtMostOne(
            "the trusted CAs",
            (nameof(CaFile), CaFile),
            (nameof(CaPem), CaPem),
            (nameof(CaCertificates), CaCertificates),
            (nameof(CaStore), CaStore),
            (nameof(CaProvider), CaProvider)
        );
        var hasCertificate = CheckAtMostOne(
            "the client certificate",
            (nameof(CertificateFile), CertificateFile),
            (nameof(CertificatePem), CertificatePem),
            (nameof(Certificate), Certificate),
            (nameof(CertificateStore), CertificateStore),
            (nameof(CertificateProvider), CertificateProvider)
        );
        CheckPath(CaFile, nameof(CaFile), nameof(CaPem));
        CheckPath(CertificateFile, nameof(CertificateFile), nameof(CertificatePem));
        CheckPath(KeyFile, nameof(KeyFile), nameof(KeyPem));
        CaStore?.Check($"Tls.{nameof(CaStore)}");
        CertificateStore?.Check($"Tls.{nameof(CertificateStore)}");
        if (CaCertificates is { Count: 0 })
            throw new ArgumentException(
                "Tls.CaCertificates is empty: add a CA, or leave it null to trust this machine's CAs."
            );
        if (IntermediateCertificates is not null && !hasCertificate)
            throw new ArgumentException("Tls.IntermediateCertificates is set without a client certificate: set one.");
        if (KeyPem is not null && CertificatePem is null)
            throw new ArgumentException("Tls.KeyPem is set, and Tls.CertificatePem is not: set both.", nameof(KeyPem));
        if (KeyFile is not null && CertificateFile is null)
            throw new ArgumentException(
                "Tls.KeyFile is set, and Tls.CertificateFile is not: set both.",
                nameof(KeyFile)
            );
        if (ServerName is { Length: 0 })
            throw new ArgumentException(
                "Tls.ServerName is empty: leave it null to verify the broker's hostname.",
                nameof(ServerName)
            );
    }

    /// <summary>Explains a connection that the broker has closed without a TLS alert.</summary>
    internal string AdviceOnClose() =>
        (CertificateFile ?? CertificatePem ?? Certificate ?? CertificateStore ?? (object?)CertificateProvider) is null
            ? "If the broker requires a client certificate, set Tls.CertificateFile in the client's options."
            : "The broker may have rejected the client certificate; its log has the reason.";

    /// <returns>True if one source is set.</returns>
    private static bool CheckAtMostOne(string operation, params (string Option, object? Value)[] sources)
    {
        string[] set = [.. sources.Where(static s => s.Value is not null).Select(static s => $"Tls.{s.Option}")];
        return set.Length <= 1
            ? set.Length == 1
            : throw new ArgumentException($"{string.Join(" and ", set)} each set {operation}: keep only one.");
    }

    /// <summary>Rejects PEM text in a path option, because error messages quote paths and would leak a key.</summary>
    private static void CheckPath(string? path, string option, string pemOption)
    {
        if (path is not null && path.Contains(PemStart, StringComparison.Ordinal))
            throw new ArgumentException($"Tls.{option} holds PEM text instead of a path: set Tls.{pemOption}.");
    }
}
