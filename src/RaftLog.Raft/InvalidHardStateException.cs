using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The log contains a higher term than the hard state, so the persisted term and vote were lost. The replica must not
/// start, because it could vote twice. Only this replica is affected.
/// </summary>
public sealed class InvalidHardStateException(Term recorded, Term inLog)
    : Exception(
        $"The hard state has term {recorded}, but the log ends in term {inLog}: the persisted term and vote were lost."
    )
{
    /// <summary>The term of the hard state.</summary>
    public Term Recorded { get; } = recorded;

    /// <summary>The term of the log's last entry.</summary>
    public Term InLog { get; } = inLog;
}
