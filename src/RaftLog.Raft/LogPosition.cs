using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>A term and an index, ordered by Raft's up-to-date rule for elections (Raft §5.4.1).</summary>
/// <param name="Term">The term, which is compared first.</param>
/// <param name="Index">The index, which is compared if the terms are equal.</param>
public readonly record struct LogPosition(Term Term, LogIndex Index)
{
    /// <summary>
    /// True when a log that ends here is at least as up to date as one that ends at <paramref name="other"/>.
    /// </summary>
    public bool Reaches(LogPosition other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
