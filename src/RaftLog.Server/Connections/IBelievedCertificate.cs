namespace RaftLog.Server.Connections;

/// <summary>The certificate that a client came in with. Any thread.</summary>
internal interface IBelievedCertificate
{
    /// <summary>Why it is not believed any more; null while it is. Cheap unless the listener's files have changed since the last call.</summary>
    string? Problem();
}
