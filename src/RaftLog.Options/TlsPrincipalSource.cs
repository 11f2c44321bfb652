namespace RaftLog.Server.Configuration;

/// <summary>The field of a client certificate that names its principal.</summary>
public enum TlsPrincipalSource
{
    /// <summary>The subject, as in Kafka.</summary>
    Subject,

    /// <summary>The first URI among the subject alternative names, such as a SPIFFE id.</summary>
    Uri,

    /// <summary>The first DNS name among the subject alternative names.</summary>
    Dns,

    /// <summary>The first email address among the subject alternative names.</summary>
    Email,
}
