using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>The facts about a replica that its files do not contain.</summary>
/// <param name="Reported">
/// The membership reported by a leader or known before reopening. Used if the log cannot provide it.
/// </param>
/// <param name="ElectionFloor">See <see cref="RestoredState.ElectionFloor"/>.</param>
/// <param name="MarksNewAsSuspect">
/// True if a replica without a journal record starts as a suspect, because a rollback may have erased its acknowledged
/// entries.
/// </param>
/// <param name="Failed">
/// The replica's previous, closed log instance, if it had a disk failure or an unreadable tail in this process. That
/// instance knows the fsynced position, so a shorter log counts as corrupt. Entries acknowledged from memory may have
/// been silently dropped from the page cache. Such a replica is therefore suspect, as after a power loss, even if the
/// broker restarts before reopening it.
/// </param>
/// <param name="Corruption">The corruption for which the running replica was stopped, to be refilled.</param>
internal sealed record RecoveryHints(
    ReportedMembers? Reported,
    LogPosition? ElectionFloor,
    bool MarksNewAsSuspect,
    PartitionLog? Failed = null,
    LogCorruption? Corruption = null
)
{
    /// <summary>The origin of <see cref="Reported"/>, also if there is no report.</summary>
    internal MembershipSource Source { get; init; }
}
