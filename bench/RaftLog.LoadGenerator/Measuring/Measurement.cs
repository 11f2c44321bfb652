using System.Text.Json.Serialization;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>The result of one run against one system.</summary>
internal sealed record Measurement
{
    public required int Round { get; init; }

    public required SystemSpec System { get; init; }

    /// <summary>
    /// The name of the rival whose rounds this run alternated with. Ratios pair only runs of one matchup.
    /// </summary>
    public string Matchup { get; init; } = "";

    /// <summary>The workload family; see <c>Workload.Family</c>.</summary>
    public required string Family { get; init; }

    /// <summary>The durability guarantee.</summary>
    public required string Promise { get; init; }

    /// <summary>Acknowledged, or read, in the measured part.</summary>
    public required long Records { get; init; }

    public required double Seconds { get; init; }

    /// <summary>The size of a record's value.</summary>
    public required int RecordBytes { get; init; }

    /// <summary>
    /// User and system time of the system's processes in the measured part, without JIT compilers: a long-running JVM
    /// has no such cost.
    /// </summary>
    public required double CpuSeconds { get; init; }

    /// <summary>Resident memory at its peak in the run, over all processes.</summary>
    public long PeakBytes { get; init; }

    /// <summary>The peak resident memory of the largest process.</summary>
    public long PeakBytesMax { get; init; }

    /// <summary>Latency as defined by the workload; null if it measures none.</summary>
    public LatencySummary? Latency { get; init; }

    /// <summary>The end-to-end latency of the low-volume client beside the load; null if there is none.</summary>
    public LatencySummary? NeighbourLatency { get; init; }

    /// <summary>The context switches of the system's threads.</summary>
    public long ContextSwitches { get; init; }

    /// <summary>Flushes the machine's disks completed.</summary>
    public long DiskFlushes { get; init; }

    /// <summary>The system's own metrics for the measured phase; null if it exposes none.</summary>
    public BrokerCounters? Counters { get; init; }

    /// <summary>
    /// Records read and verified, including the warm-up. A run is valid only if all acknowledged records are verified.
    /// </summary>
    public long RecordsVerified { get; init; }

    /// <summary>The time from the create request until every partition had a leader and a full ISR.</summary>
    public double TopicReadySeconds { get; init; }

    /// <summary>The higher of the median fdatasync latencies before and after the run.</summary>
    public double ControlMs { get; init; }

    /// <summary>The one-minute load average before the run, which shows CPU contention.</summary>
    public double LoadAverage { get; init; }

    [JsonIgnore]
    public double Bytes => Records * (double)RecordBytes;

    public double RecordsPerSecond => Records / Seconds;

    public double MegabytesPerSecond => Bytes / Seconds / 1e6;

    public double CpuSecondsPerGigabyte => CpuSeconds / (Bytes / 1e9);

    public double CpuMicrosecondsPerRecord => CpuSeconds * 1e6 / Records;

    public double DiskFlushesPerSecond => DiskFlushes / Seconds;
}
