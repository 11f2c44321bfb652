using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Connections;
using RaftLog.Server.Taps;

namespace RaftLog.Server.AdminApi.Watching;

/// <summary>What a broker has seen for a <see cref="WatchQuestion"/>. Counts are of that time, and states of its end. Nothing here is screened for who asks.</summary>
internal sealed record BrokerWatch
{
    public required TimeSpan Duration { get; init; }

    /// <summary>What its clock shows.</summary>
    public required DateTimeOffset Clock { get; init; }

    /// <summary>False for a while after its clock has jumped.</summary>
    public required bool IsClockSteady { get; init; }

    public required DiskUse Disk { get; init; }

    public required Durations Syncs { get; init; }

    /// <summary>The share of its processors that the process has used, from 0 to 1.</summary>
    public required double Busy { get; init; }

    /// <summary>Bytes per second that it may send to new replicas.</summary>
    public required long CatchUpRate { get; init; }

    public required IReadOnlyList<LinkStatus> Links { get; init; }

    public required IReadOnlyList<CertificateEnd> Certificates { get; init; }

    public required IReadOnlyList<ClientPause> Pauses { get; init; }

    public required ProduceWatch Produces { get; init; }

    public required IReadOnlyList<ReplicaWatch> Replicas { get; init; }

    /// <summary>The last of <see cref="WatchQuestion.MembersOf"/>, oldest first, also from before the watch. Null when not asked for, or from a release without them.</summary>
    public IReadOnlyList<MemberChange>? MemberChanges { get; init; }

    /// <summary>The election state of its open replicas and witnesses, encoded by <see cref="ReplicaLogsCodec"/>. Null from a release without it.</summary>
    public byte[]? Logs { get; init; }

    /// <summary>Null when nothing was synced.</summary>
    internal TimeSpan? MeanSync => Syncs.Mean;
}

/// <summary>When the certificate of a section of the configuration expires.</summary>
internal sealed record CertificateEnd(string Section, DateTimeOffset At);

/// <summary>A member has joined or left its consumer group, as the log tells it.</summary>
internal sealed record MemberChange(DateTimeOffset At, string Line);

/// <summary>How long a quota, which has Kafka's name, has kept a client waiting.</summary>
internal sealed record ClientPause(string Quota, double Rate, string Principal, ClientName Client, TimeSpan Waited);

/// <summary>The produces of a broker.</summary>
/// <param name="Batches">What it took.</param>
/// <param name="Handling">Requests of any topic, from their arrival until their batches were with their partitions.</param>
/// <param name="Answering">The same from their outcome until their answer was written.</param>
/// <param name="Refusals">The most frequent errors.</param>
/// <param name="Stuck">Some partitions that it leads, in which records have waited for their commit all the time, or too few replicas are in sync.</param>
internal sealed record ProduceWatch(BatchTally Batches, Durations Handling, Durations Answering, IReadOnlyList<Refusal> Refusals, IReadOnlyList<PartitionId> Stuck);

/// <summary>Batches for a partition that met the same error, with the message of the last.</summary>
internal sealed record Refusal(PartitionId Partition, ErrorCode Error, int Count, string? Message);
