namespace RaftLog.Chaos.Power;

/// <summary>
/// The outcomes of one producer's numbered transactions. Each transaction writes two records to every partition, with
/// its number as the value: one with a unique key, and one with <see cref="SharedKey"/>.
/// </summary>
internal sealed class TransactionLedger
{
    /// <summary>The key whose older records compaction may remove.</summary>
    internal const string SharedKey = "latest";

    /// <summary>By transaction: true if committed, false if never asked to commit, null if unknown.</summary>
    private readonly List<bool?> _isCommitted = [];

    /// <summary>Returns the new transaction's number.</summary>
    internal int Begin()
    {
        _isCommitted.Add(false);
        return _isCommitted.Count - 1;
    }

    internal void Committing() => _isCommitted[^1] = null;

    internal void Committed() => _isCommitted[^1] = true;

    /// <summary>Returns a line for each difference from what a read_committed consumer must see.</summary>
    /// <param name="partitions">The records of every partition, in offset order.</param>
    internal IEnumerable<string> Check(IReadOnlyDictionary<string, List<(string Key, string Value)>> partitions)
    {
        // An unknown outcome may be either, but must be the same in all partitions.
        var seen = partitions.Values.SelectMany(static records => records).Select(static r => r.Key).ToHashSet();
        List<string> visible =
        [
            .. Enumerable
                .Range(0, _isCommitted.Count)
                .Where(number => _isCommitted[number] ?? seen.Contains($"{number}"))
                .Select(static number => $"{number}"),
        ];
        foreach (var (name, records) in partitions)
        {
            var unique = records.FindAll(static r => r.Key != SharedKey);
            var keys = unique.ConvertAll(static r => r.Key);
            if (!keys.SequenceEqual(visible))
                yield return $"{name} has {keys.Count} of {visible.Count} transactions; lost: [{Some(visible.Except(keys))}], not committed: [{Some(keys.Except(visible))}]";
            if (unique.Exists(static r => r.Key != r.Value))
                yield return $"{name} has a changed record";
            var shared = records.Where(static r => r.Key == SharedKey).Select(static r => r.Value).ToList();
            if (shared.LastOrDefault() != visible.LastOrDefault() || shared.Except(visible).Any())
                yield return $"{name} has the wrong values of '{SharedKey}'; the last is {shared.LastOrDefault()}, expected {visible.LastOrDefault()}";
        }
    }

    private static string Some(IEnumerable<string> numbers) => string.Join(' ', numbers.Take(10));
}
