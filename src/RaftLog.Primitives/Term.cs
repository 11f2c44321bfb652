using System.Globalization;

namespace RaftLog.Primitives;

/// <summary>
/// A Raft term, which Kafka clients see as the partition's leader epoch (docs/internals/offsets.md). 0 means that no
/// leader has been elected yet; -1 means no term.
/// </summary>
public readonly record struct Term(int Value) : IComparable<Term>
{
    /// <summary>Before the first election.</summary>
    public static readonly Term Zero;

    /// <summary>No term, as in Kafka's epoch -1.</summary>
    public static readonly Term None = new(-1);

    /// <summary>
    /// The number of terms that an unclean election skips (ADR 0013). The abandoned replicas may still be running and
    /// holding elections in isolation, but ordinary elections never advance a term this far.
    /// </summary>
    public const int UncleanElectionStep = 1_000_000;

    /// <summary>The term after this one.</summary>
    public Term Next() => new(checked(Value + 1));

    /// <summary>
    /// True if an unclean election has occurred since <paramref name="earlier"/>, so entries from that term may be
    /// missing from this term's log.
    /// </summary>
    public bool IsInOtherHistoryThan(Term earlier) => (long)Value - earlier.Value > UncleanElectionStep / 2;

    /// <inheritdoc/>
    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    /// <summary>Order by number.</summary>
    public static bool operator <(Term a, Term b) => a.Value < b.Value;

    /// <summary>Order by number.</summary>
    public static bool operator >(Term a, Term b) => a.Value > b.Value;

    /// <summary>Order by number.</summary>
    public static bool operator <=(Term a, Term b) => a.Value <= b.Value;

    /// <summary>Order by number.</summary>
    public static bool operator >=(Term a, Term b) => a.Value >= b.Value;

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
