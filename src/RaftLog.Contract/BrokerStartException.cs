namespace RaftLog.Server;

/// <summary>A broker could not start. The message gives the cause, its location and the fix.</summary>
public sealed class BrokerStartException(string message, Exception? inner = null) : Exception(message, inner);
