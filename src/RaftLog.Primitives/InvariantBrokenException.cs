namespace RaftLog.Primitives;

/// <summary>
/// An internal invariant was violated. Blast radius: the group or component that threw the exception stops.
/// </summary>
public sealed class InvariantBrokenException(string message) : Exception(message);
