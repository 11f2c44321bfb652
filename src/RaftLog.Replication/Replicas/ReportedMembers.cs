using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A group's membership from a source other than the local log: a leader's report, or the replica's state before it was
/// reopened.
/// </summary>
/// <param name="Index">The configuration's log index; null if unknown.</param>
internal sealed record ReportedMembers(RaftConfiguration Configuration, LogIndex? Index)
{
    /// <summary>Returns null if no configuration was reported.</summary>
    internal static ReportedMembers? Of(RaftConfiguration? configuration, LogIndex? index) =>
        configuration is null ? null : new ReportedMembers(configuration, index);

    /// <summary>
    /// Returns the configuration, or null if the log has a newer configuration. An outdated configuration may list
    /// removed members, which cannot refill this replica.
    /// </summary>
    internal RaftConfiguration? NotBefore(RecoveredLog log) =>
        log.Configurations.Count > 0 && Index < log.Configurations[^1].Index ? null : Configuration;
}
