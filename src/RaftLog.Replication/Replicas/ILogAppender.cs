using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Changes to the log that must stay in order with the Raft core's pending effects. Pump only.</summary>
internal interface ILogAppender
{
    /// <summary>
    /// Appends an entry as leader and applies it to the state machine immediately, so that the next command in the
    /// round sees it. Always takes ownership of the caller's <paramref name="payload"/> reference. Right after an
    /// accepted proposal, the caller may still stamp the offset and epoch into the payload, because it has not been
    /// written or sent yet.
    /// </summary>
    ProposeResult Propose(EntryKind kind, long recordSpan, long appendTimeMs, Payload? payload, out LogEntry entry);

    /// <summary>Rolls the active segment, unless it is empty, so that it can be rewritten. Works in any role.</summary>
    void Roll();
}
