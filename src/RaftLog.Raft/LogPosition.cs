using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>A term and an index, ordered as elections order the ends of logs (Raft §5.4.1).</summary>
/// <param name="Term">Compared first.</param>
/// <param name="Index">Compared within one term.</param>
public readonly record struct LogPosition(Term Term, LogIndex Index)
{
    /// <summary>True when a log that ends here is at least as up to date as one that ends at <paramref name="other"/>.</summary>
    public bool Reaches(LogPosition other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
