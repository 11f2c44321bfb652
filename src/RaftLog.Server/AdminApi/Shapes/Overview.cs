using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The cluster at a glance.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="Version">The release of the broker that answers.</param>
/// <param name="Broker">The broker that answers.</param>
/// <param name="BootstrapServer">Where Kafka's clients reach it: the first listener on the host that was asked, or else the first of all; null until it has registered.</param>
/// <param name="Controller">The leader of the metadata group.</param>
/// <param name="User">The principal that asks.</param>
/// <param name="Health">Critical with an error among the problems, degraded with a warning.</param>
/// <param name="Problems">What is wrong, errors first.</param>
/// <param name="Counts">How much there is.</param>
/// <param name="Traffic">The counters of each broker that answered.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record Overview(
    string ClusterId, string Version, int Broker, string? BootstrapServer, int? Controller, string User, ClusterHealth Health, IReadOnlyList<Finding> Problems,
    ClusterCounts Counts, IReadOnlyList<Traffic> Traffic, IReadOnlyList<Gap> Missing);

/// <summary>How a cluster does.</summary>
[JsonConverter(typeof(InWords<ClusterHealth>))]
internal enum ClusterHealth
{
    Healthy,
    Degraded,
    Critical,
}

/// <summary>Something that is wrong with the cluster.</summary>
/// <param name="Severity">An error when clients are refused, otherwise a warning.</param>
/// <param name="Code">A stable word for the kind of problem.</param>
/// <param name="Message">What is wrong.</param>
/// <param name="Advice">The next step.</param>
/// <param name="Broker">The broker it is about, if one.</param>
internal sealed record Finding(Severity Severity, string Code, string Message, string Advice, int? Broker);

/// <summary>How much there is in a cluster.</summary>
/// <param name="Brokers">Brokers that are registered.</param>
/// <param name="BrokersUp">Those that are not fenced.</param>
/// <param name="Topics">Topics, without internal ones.</param>
/// <param name="Partitions">Their partitions.</param>
/// <param name="Leaderless">Partitions without a leader, also of internal topics.</param>
/// <param name="UnderReplicated">Partitions with a leader and a replica that is not in sync, also of internal topics.</param>
internal sealed record ClusterCounts(int Brokers, int BrokersUp, int Topics, int Partitions, int Leaderless, int UnderReplicated);

/// <summary>What a broker has counted since its start. Rates are differences between two answers.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="StartedAt">When it started, in milliseconds since 1970.</param>
/// <param name="Time">When it read the counters, by its own clock.</param>
/// <param name="BytesIn">Bytes appended for producers.</param>
/// <param name="BytesOut">Bytes handed to consumers.</param>
/// <param name="RecordsIn">Records appended for producers.</param>
/// <param name="Produce">Produce requests, from arrival to answer.</param>
/// <param name="ProduceWait">The part of that in which they waited for disks and followers.</param>
/// <param name="Commit">Batches, from append to commit.</param>
/// <param name="Fsync">Syncs of files.</param>
internal sealed record Traffic(
    int Broker, long StartedAt, long Time, long BytesIn, long BytesOut, long RecordsIn, Durations Produce, Durations ProduceWait, Durations Commit, Durations Fsync);

/// <summary>How often something happened, and how long it took.</summary>
/// <param name="Count">How often.</param>
/// <param name="Seconds">How long, all together.</param>
internal sealed record Durations(long Count, double Seconds)
{
    /// <summary>Null when it never happened.</summary>
    internal TimeSpan? Mean => Count > 0 ? TimeSpan.FromSeconds(Math.Max(0, Seconds) / Count) : null;

    public static Durations operator -(Durations later, Durations earlier) => new(later.Count - earlier.Count, later.Seconds - earlier.Seconds);

    internal static Durations Of((long Count, double Seconds) total) => new(total.Count, total.Seconds);
}
