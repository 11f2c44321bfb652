namespace RaftLog.LogChecker;

/// <summary>What a history shows.</summary>
public sealed class CheckReport
{
    private const int FindingsOfAKindMax = 20;

    private readonly Dictionary<Anomaly, long> _counts = [];
    private readonly List<Finding> _findings = [];

    /// <summary>Sends, acknowledgements, readings, ends told and entries of replicas that were judged.</summary>
    public long Operations { get; internal set; }

    public long Sent { get; internal set; }

    public long Acknowledged { get; internal set; }

    /// <summary>
    /// Of these, the ones whose producer was not told where: legal for retries, and worth a look when there are many.
    /// </summary>
    public long AcknowledgedWithoutOffset { get; internal set; }

    /// <summary>Sends whose fate their producer does not know.</summary>
    public long Unknown { get; internal set; }

    public long Read { get; internal set; }

    public long EndsTold { get; internal set; }

    public long ReplicaEntries { get; internal set; }

    /// <summary>
    /// Partitions with sends or readings that no last reading covered: what was lost in them cannot be said.
    /// </summary>
    public int PartitionsUnjudged { get; internal set; }

    /// <summary>True when nothing was found and every partition was read to its end.</summary>
    public bool IsClean => _counts.Count == 0 && PartitionsUnjudged == 0;

    /// <summary>The first few of each kind.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    public long CountOf(Anomaly anomaly) => _counts.GetValueOrDefault(anomaly);

    internal void Add(Anomaly anomaly, int partition, string what)
    {
        var count = _counts[anomaly] = CountOf(anomaly) + 1;
        if (count <= FindingsOfAKindMax)
            _findings.Add(new Finding(anomaly, partition, what));
    }
}
