namespace RaftLog.Simulator.Claims;

/// <summary>The checker's summary of a committed entry.</summary>
/// <param name="Term">The entry's term; none if the entry was trimmed before the checker saw it.</param>
/// <param name="Crc">The payload's checksum.</param>
/// <param name="CommittedIn">The term of the first replica seen to commit the entry.</param>
internal readonly record struct CommittedEntryDigest(Term Term, uint Crc, Term CommittedIn)
{
    internal bool IsKnown => Term != Term.None;

    internal bool Is(Term term, uint crc) => !IsKnown || (Term, Crc) == (term, crc);
}
