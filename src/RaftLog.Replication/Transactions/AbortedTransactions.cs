using System.Collections;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;

namespace RaftLog.Replication.Transactions;

/// <summary>
/// The aborted transactions that overlap an offset range, sorted by producer and then by offset. Immutable.
/// </summary>
[SuppressMessage("Naming", "CA1710", Justification = "Kafka's name for this list.")]
public sealed class AbortedTransactions : IReadOnlyList<AbortedTransaction>
{
    private static readonly Comparer<AbortedTransaction> Order = Comparer<AbortedTransaction>.Create(
        static (a, b) => (a.ProducerId, a.LastOffset).CompareTo((b.ProducerId, b.LastOffset))
    );

    private readonly List<AbortedTransaction> _sorted;

    /// <summary>Accepts transactions in any order. A producer's transactions must not overlap.</summary>
    public AbortedTransactions(IEnumerable<AbortedTransaction> transactions)
    {
        _sorted = [.. transactions];
        _sorted.Sort(Order);
    }

    /// <summary>The empty list.</summary>
    public static AbortedTransactions None { get; } = new([]);

    /// <inheritdoc/>
    public int Count => _sorted.Count;

    /// <inheritdoc/>
    public AbortedTransaction this[int index] => _sorted[index];

    /// <summary>
    /// True if the producer's batch or marker at <paramref name="offset"/> belongs to an aborted transaction.
    /// </summary>
    public bool Contains(long producerId, Offset offset) => IndexOf(producerId, offset) >= 0;

    /// <inheritdoc/>
    public IEnumerator<AbortedTransaction> GetEnumerator() => _sorted.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the index of the producer's transaction that contains the offset, or -1.</summary>
    internal int IndexOf(long producerId, Offset offset)
    {
        var index = _sorted.BinarySearch(new AbortedTransaction(producerId, offset, offset), Order);
        if (index < 0)
            index = ~index;
        return index < Count && _sorted[index].ProducerId == producerId && _sorted[index].FirstOffset <= offset
            ? index
            : -1;
    }
}
