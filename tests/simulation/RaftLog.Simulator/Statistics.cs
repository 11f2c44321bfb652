namespace RaftLog.Simulator;

/// <summary>Counts a run's events, faults by type, and the coverage points that it reached.</summary>
public sealed class Statistics
{
    private readonly long[] _faults = new long[Enum.GetValues<FaultKind>().Length];
    private readonly Dictionary<string, long> _sometimes = new(StringComparer.Ordinal);

    /// <summary>Deliveries, flushes, disk jobs, crashes and operations; ticks do not count.</summary>
    public long Events { get; set; }

    /// <summary>Messages dropped, duplicated or delayed by faults.</summary>
    public long MessagesStruck { get; set; }

    /// <summary>The total number of injected faults.</summary>
    public long Faults => _faults.Sum();

    /// <summary>The rarest fault type, and its percentage of all faults.</summary>
    public (double Percent, string Kind) RarestFault
    {
        get
        {
            var rarest = Array.IndexOf(_faults, _faults.Min());
            return (Faults == 0 ? 0 : _faults[rarest] * 100.0 / Faults, ((FaultKind)rarest).ToString());
        }
    }

    /// <summary>The coverage points that were never reached.</summary>
    public IReadOnlyList<string> NeverReached => [.. Points.All.Where(point => Reached(point) == 0)];

    /// <summary>The number of coverage points.</summary>
    public static int PointCount => Points.All.Length;

    /// <summary>Returns the hit count of a coverage point.</summary>
    public long Reached(string point) => _sometimes.GetValueOrDefault(point);

    /// <summary>Lists the hit counts of the coverage points that have a prefix.</summary>
    internal string Describe(string prefix) =>
        string.Join(
            ", ",
            from point in _sometimes.Keys.Order(StringComparer.Ordinal)
            where point.StartsWith(prefix, StringComparison.Ordinal)
            select $"{point[prefix.Length..]} {Reached(point)}"
        );

    internal void Fault(FaultKind kind) => _faults[(int)kind]++;

    internal void Sometimes(string point) =>
        System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(_sometimes, point, out _)++;

    internal void Add(Statistics other)
    {
        Events += other.Events;
        MessagesStruck += other.MessagesStruck;
        for (var i = 0; i < _faults.Length; i++)
            _faults[i] += other._faults[i];
        foreach (var (point, count) in other._sometimes)
            _sometimes[point] = Reached(point) + count;
    }

    /// <param name="output">The destination.</param>
    /// <param name="elapsed">Wall-clock time.</param>
    /// <param name="used">
    /// Total CPU time, including JIT and GC. Gives a per-core rate that does not depend on machine load.
    /// </param>
    internal void Print(TextWriter output, TimeSpan elapsed, TimeSpan used)
    {
        output.WriteLine(
            $"{Events} events in {elapsed.TotalSeconds:F1} s, {used.TotalSeconds:F1} s of CPU time: {Events / used.TotalSeconds:F0} events per second and core"
        );
        var faults = Enum.GetValues<FaultKind>().Select(kind => $"{kind} {_faults[(int)kind]}");
        output.WriteLine($"{Faults} faults: {string.Join(", ", faults)}; {MessagesStruck} messages struck");
        var points = Points.All.Union(_sometimes.Keys.Order(StringComparer.Ordinal));
        output.WriteLine($"sometimes: {string.Join(", ", points.Select(point => $"{point} {Reached(point)}"))}");
    }
}
