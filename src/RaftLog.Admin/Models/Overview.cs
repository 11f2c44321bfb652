using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The cluster at a glance.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="Version">The release version of the responding broker.</param>
/// <param name="Broker">The id of the responding broker.</param>
/// <param name="BootstrapServer">
/// The broker's first Kafka listener on the requested host, or else its first listener; null until it has registered.
/// </param>
/// <param name="Controller">The leader of the metadata group.</param>
/// <param name="User">The caller's principal.</param>
/// <param name="Health">Critical if any problem is an error; degraded if there are only warnings.</param>
/// <param name="Problems">The current problems, root causes first.</param>
/// <param name="Counts">The broker, topic and partition counts.</param>
/// <param name="Traffic">The counters of each broker that responded.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record Overview(
    string ClusterId,
    string Version,
    int Broker,
    string? BootstrapServer,
    int? Controller,
    string User,
    ClusterHealth Health,
    IReadOnlyList<Finding> Problems,
    ClusterCounts Counts,
    IReadOnlyList<Traffic> Traffic,
    IReadOnlyList<Gap> Missing
);

/// <summary>The overall health of a cluster.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<ClusterHealth>))]
internal enum ClusterHealth
{
    Healthy,
    Degraded,
    Critical,
}

/// <summary>A cluster health problem.</summary>
/// <param name="Severity">An error if client requests are rejected, info for a planned state, else a warning.</param>
/// <param name="Code">A stable identifier for the kind of problem.</param>
/// <param name="Message">A description of the problem.</param>
/// <param name="Advice">The next step.</param>
/// <param name="Broker">The affected broker, if any.</param>
/// <param name="Summary">One line that all problems with the same cause share.</param>
/// <param name="Partitions">All partitions that a rack's loss would stop. The message names only the first.</param>
internal sealed record Finding(
    Severity Severity,
    string Code,
    string Message,
    string Advice,
    int? Broker,
    string? Summary = null,
    IReadOnlyList<string>? Partitions = null
);

/// <summary>The broker, topic and partition counts of a cluster.</summary>
/// <param name="Brokers">Registered brokers.</param>
/// <param name="BrokersUp">Brokers that are unfenced and reachable.</param>
/// <param name="Topics">Topics, excluding internal topics.</param>
/// <param name="Partitions">Partitions, excluding internal topics.</param>
/// <param name="Leaderless">Partitions without a leader, including internal topics.</param>
/// <param name="UnderReplicated">
/// Partitions with a leader and an out-of-sync replica, including internal topics.
/// </param>
/// <param name="InternalPartitions">Partitions of internal topics.</param>
/// <param name="InternalLeaderless">The leaderless partitions that belong to internal topics.</param>
/// <param name="InternalUnderReplicated">The under-replicated partitions that belong to internal topics.</param>
internal sealed record ClusterCounts(
    int Brokers,
    int BrokersUp,
    int Topics,
    int Partitions,
    int Leaderless,
    int UnderReplicated,
    int InternalPartitions = 0,
    int InternalLeaderless = 0,
    int InternalUnderReplicated = 0
);

/// <summary>
/// A broker's cumulative counters since startup. Compute rates from the difference between two responses.
/// </summary>
/// <param name="Broker">The broker.</param>
/// <param name="StartedAt">The broker's start time, in Unix milliseconds.</param>
/// <param name="Time">The time at which the counters were read, by the broker's clock.</param>
/// <param name="BytesIn">Bytes appended for producers.</param>
/// <param name="BytesOut">Bytes sent to consumers.</param>
/// <param name="RecordsIn">Records appended for producers.</param>
/// <param name="Produce">Produce request latency, from arrival to response.</param>
/// <param name="ProduceWait">The part of produce latency spent waiting for disks and followers.</param>
/// <param name="Commit">Batch latency, from append to commit.</param>
/// <param name="Fsync">The fsync latency.</param>
internal sealed record Traffic(
    int Broker,
    long StartedAt,
    long Time,
    long BytesIn,
    long BytesOut,
    long RecordsIn,
    Durations Produce,
    Durations ProduceWait,
    Durations Commit,
    Durations Fsync
);

/// <summary>The count and total duration of an operation.</summary>
/// <param name="Count">The number of operations.</param>
/// <param name="Seconds">The total duration.</param>
internal sealed record Durations(long Count, double Seconds)
{
    /// <summary>The mean duration, or null if the count is zero.</summary>
    internal TimeSpan? Mean => Count > 0 ? TimeSpan.FromSeconds(Math.Max(0, Seconds) / Count) : null;

    public static Durations operator -(Durations later, Durations earlier) =>
        new(later.Count - earlier.Count, later.Seconds - earlier.Seconds);

    internal static Durations Of((long Count, double Seconds) total) => new(total.Count, total.Seconds);
}
