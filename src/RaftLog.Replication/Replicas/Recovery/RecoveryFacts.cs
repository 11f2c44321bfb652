namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>Everything that <see cref="RecoveryTable"/> decides by.</summary>
internal readonly record struct RecoveryFacts
{
    internal RecoveryStage Stage { get; init; }

    internal LogFault Fault { get; init; }

    internal LatestMembership Membership { get; init; }

    /// <summary>True if corruption may hide the start of a term, so that some entries have assumed terms.</summary>
    internal bool MayHideTerm { get; init; }

    internal KnownPeers Peers { get; init; }

    internal MembershipSource Source { get; init; }

    internal bool IsWitness { get; init; }

    /// <summary>True for a state machine that cannot be rebuilt if an entry is missing, such as the metadata.</summary>
    internal bool NeedsEveryEntry { get; init; }

    /// <summary>False if no segment file remains, so that giving the log up loses nothing.</summary>
    internal bool HasSegments { get; init; }

    /// <summary>True if the fault is a range of entries that another replica could supply.</summary>
    internal bool IsRepairable { get; init; }

    /// <summary>True if a lost tail was truncated. The replica may have acknowledged those entries.</summary>
    internal bool HasDiscardedTail { get; init; }

    /// <summary>True if the running replica was stopped for a refill, after the others had every entry.</summary>
    internal bool IsStoppedForRefill { get; init; }

    /// <summary>The state journal's flag for a replica that may have lost votes or entries.</summary>
    internal bool IsMarkedSuspect { get; init; }

    /// <summary>The state journal's flag for a replica whose refill has not finished.</summary>
    internal bool IsMarkedRefilling { get; init; }

    /// <summary>The state journal's flag for <c>quorum-memory</c> durability.</summary>
    internal bool AcksFromMemory { get; init; }

    /// <summary>True if the membership that the replica would start with has another voter.</summary>
    internal bool HasOtherVoters { get; init; }

    /// <summary>True if that membership lacks a voter that a leader has reported.</summary>
    internal bool LacksReportedVoter { get; init; }
}
