namespace RaftLog.PeerProtocol;

/// <summary>An RPC to another broker failed, but may have been executed. Only this request is affected.</summary>
public sealed class PeerCallException : Exception
{
    /// <summary>Creates the exception with a message.</summary>
    public PeerCallException(string message)
        : base(message) { }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public PeerCallException(string message, Exception innerException)
        : base(message, innerException) { }
}
