namespace RaftLog.Protocol;

/// <summary>
/// External input is malformed: it is truncated, has an out-of-range length or count, has tags out of order, or exceeds
/// the allocation budget. Blast radius: the connection or record it came from.
/// </summary>
public sealed class MalformedMessageException(string message) : Exception(message);
