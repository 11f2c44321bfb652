using System.Text.Json.Serialization;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>What one run against one system gave.</summary>
internal sealed record Measurement
{
    public required int Round { get; init; }

    public required SystemSpec System { get; init; }

    /// <summary>
    /// The name of the rival whose rounds this run alternated with. Ratios pair only runs of one matchup.
    /// </summary>
    public string Matchup { get; init; } = "";

    /// <summary>What was done; see <c>Workload.Family</c>.</summary>
    public required string Family { get; init; }

    /// <summary>What the system promised for it.</summary>
    public required string Promise { get; init; }

    /// <summary>Acknowledged, or read, in the measured part.</summary>
    public required long Records { get; init; }

    public required double Seconds { get; init; }

    /// <summary>Of a record's value.</summary>
    public required int RecordBytes { get; init; }

    /// <summary>
    /// User and system time of the system's processes in the measured part, without JIT compilers: a long-running JVM
    /// has no such cost.
    /// </summary>
    public required double CpuSeconds { get; init; }

    /// <summary>Resident memory at its peak in the run, over all processes.</summary>
    public long PeakBytes { get; init; }

    /// <summary>That of the largest process.</summary>
    public long PeakBytesMax { get; init; }

    /// <summary>What the workload calls a latency, over the run; null where it has none.</summary>
    public LatencySummary? Latency { get; init; }

    /// <summary>Flushes the machine's disks completed.</summary>
    public long DiskFlushes { get; init; }

    /// <summary>What the system counted itself in the measured part; null when it does not tell.</summary>
    public BrokerCounters? Counters { get; init; }

    /// <summary>
    /// Records read back and found to be what was sent, warm-up included: every acknowledged one, or the run does not
    /// count.
    /// </summary>
    public long RecordsVerified { get; init; }

    /// <summary>From the request for the topic until it was led and in sync everywhere.</summary>
    public double TopicReadySeconds { get; init; }

    /// <summary>The worse of the median fdatasyncs before and after.</summary>
    public double ControlMs { get; init; }

    /// <summary>
    /// How many other processes wanted a processor: the load average of the last minute before the run.
    /// </summary>
    public double LoadAverage { get; init; }

    [JsonIgnore]
    public double Bytes => Records * (double)RecordBytes;

    public double RecordsPerSecond => Records / Seconds;

    public double MegabytesPerSecond => Bytes / Seconds / 1e6;

    public double CpuSecondsPerGigabyte => CpuSeconds / (Bytes / 1e9);

    public double CpuMicrosecondsPerRecord => CpuSeconds * 1e6 / Records;

    public double DiskFlushesPerSecond => DiskFlushes / Seconds;
}
