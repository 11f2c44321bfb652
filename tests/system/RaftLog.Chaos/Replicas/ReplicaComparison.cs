using System.Globalization;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Replicas;

/// <summary>Compares the replicas of every partition that are found in several data directories.</summary>
internal sealed record ReplicaComparison(int Partitions, int Replicas, long Entries, IReadOnlyList<string> Differences)
{
    internal bool IsEqual => Differences.Count == 0;

    /// <summary>
    /// Compares the replicas once. Running brokers may differ temporarily, so stop them first or retry.
    /// </summary>
    /// <param name="dataDirs">The data directories of the brokers of one cluster.</param>
    /// <param name="only">Selects directories by name, without the topic id; null selects all.</param>
    internal static ReplicaComparison Of(IReadOnlyList<string> dataDirs, Predicate<string>? only = null)
    {
        var folders = new SortedDictionary<string, List<int>>(StringComparer.Ordinal);
        for (var i = 0; i < dataDirs.Count; i++)
        {
            foreach (var folder in Directory.GetDirectories(dataDirs[i]))
            {
                var name = Path.GetFileName(folder);

                // A witness has no records that could differ.
                if (
                    name == "trash"
                    || name.EndsWith(".witness", StringComparison.Ordinal)
                    || (only is not null && !only(name))
                )
                    continue;
                if (!folders.TryGetValue(name, out var holders))
                    folders[name] = holders = [];
                holders.Add(i);
            }
        }

        var differences = new List<string>();
        var (replicas, entries) = (0, 0L);
        foreach (var (name, holders) in folders)
        {
            try
            {
                var found = holders.ToDictionary(h => h, h => ReplicaFiles.Read(Path.Combine(dataDirs[h], name)));
                replicas += found.Count;
                entries += found.Values.Sum(f => (long)f.Count);
                differences.AddRange(Compare(name, found));
            }
            catch (Exception e) when (e is InvalidDataException or IOException)
            {
                differences.Add($"{name}: {e.Message}");
            }
        }

        return new ReplicaComparison(folders.Count, replicas, entries, differences);
    }

    /// <summary>
    /// Retries until all replicas are equal and returns that comparison. A later one could differ again, because
    /// running brokers may elect a leader at any time, which appends an entry.
    /// </summary>
    /// <returns>The last comparison; unequal when time ran out.</returns>
    internal static ReplicaComparison WhenSettled(
        IReadOnlyList<string> dataDirs,
        TimeSpan atMost,
        Predicate<string>? only = null
    )
    {
        ReplicaComparison? last = null;
        Polling.Until(() => (last = Of(dataDirs, only)).IsEqual, atMost);
        return last!; // the condition runs at least once
    }

    /// <summary>Runs the command-line comparison and prints the differences.</summary>
    /// <returns>The exit code: 0 when all replicas are equal.</returns>
    internal static int Run(IReadOnlyList<string> dataDirs)
    {
        var comparison = Of(dataDirs);
        foreach (var difference in comparison.Differences)
            Console.WriteLine(difference);
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{comparison.Partitions} partitions, {comparison.Replicas} replicas, {comparison.Entries} entries, {comparison.Differences.Count} differences"
            )
        );
        return comparison.IsEqual ? 0 : 1;
    }

    private static IEnumerable<string> Compare(string name, Dictionary<int, List<ReplicaEntry>> found)
    {
        // An empty replica adds no events to the history, so check for it separately.
        if (found.Values.Any(f => f.Count == 0) && found.Values.Any(f => f.Count > 0))
        {
            return
            [
                $"{name}: {string.Join(", ", found.Select(f => $"broker {f.Key + 1} holds {f.Value.Count} entries"))}",
            ];
        }

        var report = LogChecker.Check(
            found.SelectMany(f =>
                f.Value.Select(e => HistoryEvent.ReplicaEntry(f.Key + 1, 0, e.Index, e.Term, e.Fingerprint))
            )
        );
        return report.Findings.Select(f => $"{name}: {f.What}");
    }
}
