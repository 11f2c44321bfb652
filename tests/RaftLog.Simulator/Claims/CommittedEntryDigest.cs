namespace RaftLog.Simulator.Claims;

/// <summary>What is remembered of a committed entry.</summary>
/// <param name="Term">The entry's term; none if the entry was trimmed before the checker saw it.</param>
/// <param name="Crc">Of its payload.</param>
/// <param name="CommittedIn">The term of the replica that was seen to commit it first.</param>
internal readonly record struct CommittedEntryDigest(Term Term, uint Crc, Term CommittedIn)
{
    internal bool IsKnown => Term != Term.None;

    internal bool Is(Term term, uint crc) => !IsKnown || (Term, Crc) == (term, crc);
}
