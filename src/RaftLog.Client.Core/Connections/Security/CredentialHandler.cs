namespace RaftLog.Client.Connections.Security;

/// <summary>Creates the handler for HTTP requests that carry credentials.</summary>
internal static class CredentialHandler
{
    /// <summary>Following a redirect, or sending to localhost through a proxy, would leak the credentials.</summary>
    /// <param name="url">The server.</param>
    /// <param name="caFile">The trusted authorities; null for the system's.</param>
    /// <param name="section">The options that name the file, for errors.</param>
    /// <exception cref="TlsFileException">The file is unreadable or invalid.</exception>
    internal static SocketsHttpHandler For(Uri url, string? caFile, string section)
    {
        var trust = caFile is null ? null : TlsFiles.ReadTrust(new TlsOptions { CaFile = caFile }, section);
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = !url.IsLoopback,
            ConnectCallback = HostConnector.ConnectAsync,
        };
        if (trust is null)
            return handler;
        handler.SslOptions.CertificateChainPolicy = trust.Policy();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            trust.ProblemWith(url.IdnHost, certificate, chain, errors) is null;
        return handler;
    }
}
