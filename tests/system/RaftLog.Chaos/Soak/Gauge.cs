namespace RaftLog.Chaos.Soak;

/// <summary>A resource whose use must stop growing.</summary>
/// <param name="name">The resource and its unit.</param>
/// <param name="slack">The growth that is no leak, in addition to a tenth.</param>
/// <param name="read">Measures the current use.</param>
internal sealed class Gauge(string name, long slack, Func<Task<long>> read)
{
    private const int Quarters = 4;

    private readonly List<long> _samples = [];

    internal string Name => name;

    /// <summary>The median of each quarter of the run, which ignores the peaks that faults cause.</summary>
    internal long[] Medians =>
        [
            .. from quarter in Enumerable.Range(0, Quarters)
            let samples = _samples[(quarter * _samples.Count / Quarters)..((quarter + 1) * _samples.Count / Quarters)]
            select samples.Order().ElementAtOrDefault(samples.Count / 2),
        ];

    /// <summary>The first quarter fills the logs and caches.</summary>
    internal bool HasLevelledOff => Medians is [_, var early, _, var late] && late <= early + (early / 10) + slack;

    internal async Task<long> SampleAsync()
    {
        _samples.Add(await read());
        return _samples[^1];
    }
}
