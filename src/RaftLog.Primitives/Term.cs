using System.Globalization;

namespace RaftLog.Primitives;

/// <summary>
/// A Raft term. The same number is the partition's leader epoch on Kafka surfaces (docs/internals/offsets.md); 0 means that no
/// leader has been elected yet, -1 that there is no term to speak of.
/// </summary>
public readonly record struct Term(int Value) : IComparable<Term>
{
    /// <summary>Before the first election.</summary>
    public static readonly Term Zero;

    /// <summary>No term, as in Kafka's epoch -1.</summary>
    public static readonly Term None = new(-1);

    /// <summary>
    /// So many terms an unclean election leaves to those it gives up (ADR 0013), who may live on and hold elections that nobody else hears of. No group
    /// gets that far by itself.
    /// </summary>
    public const int UncleanElectionStep = 1_000_000;

    /// <summary>The term after this one.</summary>
    public Term Next() => new(checked(Value + 1));

    /// <summary>
    /// True when there was an unclean election since <paramref name="earlier"/>: what was written in that term may be no part of the history of this one.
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
