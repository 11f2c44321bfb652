namespace RaftLog.Server.Configuration;

/// <summary>Whether a listener asks clients for a certificate.</summary>
public enum TlsClientAuth
{
    /// <summary>No client certificate is requested.</summary>
    None,

    /// <summary>A client certificate is optional. An untrusted certificate is rejected.</summary>
    Request,

    /// <summary>A trusted client certificate is required.</summary>
    Require,
}
