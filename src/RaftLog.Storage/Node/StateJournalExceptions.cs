namespace RaftLog.Storage.Node;

/// <summary>
/// The state journal is corrupt, so votes may be missing. Blast radius: the node, which does not start. The message
/// names the fix.
/// </summary>
public sealed class StateJournalCorruptException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// The state journal could not be made durable, so its content on disk is unknown. Blast radius: all of the node's
/// replicas, which cannot vote or acknowledge a new term until the process restarts.
/// </summary>
public sealed class StateJournalFailedException(string message, Exception? inner = null) : Exception(message, inner);
