using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Histories;

/// <summary>The entries of all replicas of one partition, read from disk after the run.</summary>
internal sealed class ReplicaLedger(int partition, CheckReport report)
{
    private readonly SortedDictionary<int, List<Entry>> _replicas = [];

    public void Add(int replica, long index, int term, long fingerprint)
    {
        if (!_replicas.TryGetValue(replica, out var entries))
            _replicas[replica] = entries = [];
        if (entries.Count > 0)
        {
            var last = entries[^1];
            if (index <= last.Index)
                report.Add(
                    Anomaly.ReplicaInequality,
                    partition,
                    $"replica {replica} holds index {index} behind index {last.Index}"
                );
            if (term < last.Term)
                report.Add(
                    Anomaly.EpochOrder,
                    partition,
                    $"replica {replica} holds term {term} at index {index}, behind term {last.Term}"
                );
        }

        entries.Add(new Entry(index, term, fingerprint));
    }

    /// <summary>
    /// Compares each replica with the first. Start indexes may differ, because replicas delete old entries
    /// independently.
    /// </summary>
    public void Close()
    {
        using var replicas = _replicas.GetEnumerator();
        if (!replicas.MoveNext())
            return;
        var (first, expected) = replicas.Current;
        while (replicas.MoveNext())
            Compare(first, expected, replicas.Current.Key, replicas.Current.Value);
    }

    private void Compare(int first, List<Entry> expected, int other, List<Entry> found)
    {
        var i = StartAt(expected, found[0].Index);
        var j = StartAt(found, expected[0].Index);
        for (; i < expected.Count && j < found.Count; i++, j++)
        {
            if (expected[i] == found[j])
                continue;
            report.Add(
                Anomaly.ReplicaInequality,
                partition,
                $"replica {first} holds {expected[i]}, replica {other} {found[j]}"
            );
            return;
        }

        if (expected.Count - i == found.Count - j)
            return;
        report.Add(
            Anomaly.ReplicaInequality,
            partition,
            $"replica {first} ends with {expected[^1]}, replica {other} with {found[^1]}"
        );
    }

    private static int StartAt(List<Entry> entries, long index)
    {
        var i = 0;
        while (i < entries.Count && entries[i].Index < index)
            i++;
        return i;
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Entry(long Index, int Term, long Fingerprint)
    {
        public override string ToString() => $"index {Index} of term {Term} ({Fingerprint:x16})";
    }
}
