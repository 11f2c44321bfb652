namespace RaftLog.Replication.Partitions;

/// <summary>The set of locally led partitions with a new report for the controller. Thread-safe.</summary>
internal sealed class PendingReports
{
    private readonly Lock _gate = new();
    private HashSet<PartitionReporter> _dirty = [];

    /// <summary>Raised on the adding thread when the set becomes non-empty. Handlers must not block.</summary>
    internal event Action? Pending;

    internal void Add(PartitionReporter partition)
    {
        bool isFirst;
        lock (_gate)
        {
            isFirst = _dirty.Count == 0;
            _dirty.Add(partition);
        }

        if (isFirst)
            Pending?.Invoke();
    }

    /// <summary>
    /// Drains the set and adds each partition's current report to <paramref name="reports"/>. Returns false if none was
    /// added.
    /// </summary>
    internal bool Take(List<PartitionReport> reports)
    {
        HashSet<PartitionReporter> taken;
        lock (_gate)
        {
            if (_dirty.Count == 0)
                return false;
            (taken, _dirty) = (_dirty, []);
        }

        var before = reports.Count;
        foreach (var partition in taken)
        {
            // Skip partitions that lost leadership; their new leaders report instead.
            if (partition.Report is { } report)
                reports.Add(report);
        }

        return reports.Count > before;
    }
}
