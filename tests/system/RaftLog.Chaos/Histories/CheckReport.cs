namespace RaftLog.Chaos.Histories;

/// <summary>The result of checking a history.</summary>
internal sealed class CheckReport
{
    private const int FindingsOfAKindMax = 20;

    private readonly Dictionary<Anomaly, long> _counts = [];
    private readonly List<Finding> _findings = [];

    /// <summary>
    /// The number of sends, acknowledgements, reads, end offset responses and replica entries checked.
    /// </summary>
    public long Operations { get; internal set; }

    public long Sent { get; internal set; }

    public long Acknowledged { get; internal set; }

    /// <summary>
    /// The number of acknowledgements without an offset. These are valid for retries, but a high count is suspicious.
    /// </summary>
    public long AcknowledgedWithoutOffset { get; internal set; }

    /// <summary>The number of sends with an unknown outcome.</summary>
    public long Unknown { get; internal set; }

    public long Read { get; internal set; }

    public long EndsTold { get; internal set; }

    public long ReplicaEntries { get; internal set; }

    /// <summary>
    /// The number of partitions with sends or reads but no final read; data loss in them cannot be detected.
    /// </summary>
    public int PartitionsUnjudged { get; internal set; }

    /// <summary>True when nothing was found and every partition was read to its end.</summary>
    public bool IsClean => _counts.Count == 0 && PartitionsUnjudged == 0;

    /// <summary>The first few findings of each kind.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    public long CountOf(Anomaly anomaly) => _counts.GetValueOrDefault(anomaly);

    internal void Add(Anomaly anomaly, int partition, string what)
    {
        var count = _counts[anomaly] = CountOf(anomaly) + 1;
        if (count <= FindingsOfAKindMax)
            _findings.Add(new Finding(anomaly, partition, what));
    }
}
