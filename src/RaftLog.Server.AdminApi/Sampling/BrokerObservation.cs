using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>
/// A broker's observations for an <see cref="ObservationRequest"/>. Counts cover the observation window; states are
/// sampled at its end. The data is not filtered by the caller's ACLs.
/// </summary>
internal sealed record BrokerObservation
{
    public required TimeSpan Duration { get; init; }

    /// <summary>The broker's wall-clock time.</summary>
    public required DateTimeOffset Clock { get; init; }

    /// <summary>False for a while after a clock jump.</summary>
    public required bool IsClockSteady { get; init; }

    public required DiskUse Disk { get; init; }

    public required Durations Syncs { get; init; }

    /// <summary>The process's CPU usage as a fraction of all its processors, from 0 to 1.</summary>
    public required double Busy { get; init; }

    /// <summary>The replication throttle for new replicas, in bytes per second.</summary>
    public required long CatchUpRate { get; init; }

    public required IReadOnlyList<LinkStatus> Links { get; init; }

    public required IReadOnlyList<CertificateExpiration> Certificates { get; init; }

    public required IReadOnlyList<ClientThrottleTime> Pauses { get; init; }

    public required ProduceObservation Produces { get; init; }

    public required IReadOnlyList<ReplicaObservation> Replicas { get; init; }

    /// <summary>
    /// The latest membership changes of <see cref="ObservationRequest.MembersOf"/>, oldest first, including changes
    /// before the observation window. Null if not requested, or if the broker's release does not report them.
    /// </summary>
    public IReadOnlyList<MemberChange>? MemberChanges { get; init; }

    /// <summary>
    /// The election state of the broker's open replicas and witnesses, encoded by <see cref="ReplicaLogsCodec"/>. Null
    /// if the broker's release does not report it.
    /// </summary>
    public byte[]? Logs { get; init; }

    internal TimeSpan? MeanSync => Syncs.Mean;
}

/// <summary>The expiry time of the certificate in a configuration section.</summary>
internal sealed record CertificateExpiration(string Section, DateTimeOffset At);

/// <summary>The log line for a member joining or leaving a consumer group.</summary>
internal sealed record MemberChange(DateTimeOffset At, string Line);

/// <summary>A client's throttle time under one quota, identified by its Kafka name.</summary>
internal sealed record ClientThrottleTime(
    string Quota,
    double Rate,
    string Principal,
    ClientName Client,
    TimeSpan Waited
);

/// <summary>A broker's produce statistics.</summary>
/// <param name="Batches">The accepted batches.</param>
/// <param name="Handling">
/// The time from a request's arrival until its batches reached their partitions, across all topics.
/// </param>
/// <param name="Answering">
/// The time from a request's completion until its response was written, across all topics.
/// </param>
/// <param name="Refusals">The most frequent errors.</param>
/// <param name="Stuck">
/// A bounded list of partitions that this broker leads and whose ISR is too small, or whose records stayed uncommitted
/// throughout the window.
/// </param>
internal sealed record ProduceObservation(
    BatchTally Batches,
    Durations Handling,
    Durations Answering,
    IReadOnlyList<ProduceRejection> Refusals,
    IReadOnlyList<PartitionId> Stuck
);

/// <summary>The count of a partition's batches that failed with the same error, and the last error message.</summary>
internal sealed record ProduceRejection(PartitionId Partition, ErrorCode Error, int Count, string? Message);
