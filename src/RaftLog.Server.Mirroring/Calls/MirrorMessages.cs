using System.Text.Json.Serialization;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Mirroring.Calls;

/// <summary>The request of <see cref="PeerCallKind.Mirror"/>. Without a further field, it asks for a report.</summary>
/// <param name="Source">The mirror's source.</param>
/// <param name="Probes">True to have the receiver connect to the source.</param>
/// <param name="ListsOffsets">True to ask which copied offsets the receiver's group coordinators have.</param>
/// <param name="Offsets">For a group coordinator: the offsets to store, by group.</param>
/// <param name="Start">For the controller.</param>
/// <param name="Stop">For the controller.</param>
/// <param name="Promotion">For the controller.</param>
/// <param name="ShareGroups">The groups among <paramref name="Offsets"/> that are share groups.</param>
/// <param name="Trims">For the leaders: the offsets to trim to. The response has all their log start offsets.</param>
/// <param name="MinOffsets">For the group coordinators: the log start offsets to raise copied offsets to.</param>
/// <param name="CompactionLimits">For the replicas of compacted topics.</param>
/// <param name="NewPartitions">With <paramref name="MinOffsets"/>: the starts at which missing offsets are
/// added.</param>
internal sealed record MirrorRequest(
    string Source = "",
    bool Probes = false,
    bool ListsOffsets = false,
    IReadOnlyDictionary<string, List<MirroredOffset>>? Offsets = null,
    MirrorStart? Start = null,
    MirrorStop? Stop = null,
    MirrorPromotion? Promotion = null,
    IReadOnlyList<string>? ShareGroups = null,
    IReadOnlyList<MirroredOffset>? Trims = null,
    IReadOnlyList<MirroredOffset>? MinOffsets = null,
    IReadOnlyList<PartitionCompactionLimit>? CompactionLimits = null,
    IReadOnlyList<MirroredOffset>? NewPartitions = null
);

/// <summary>A partition's <see cref="Replication.Mirroring.CompactionLimit"/>.</summary>
internal sealed record PartitionCompactionLimit(
    Guid TopicId,
    int Partition,
    long End,
    long MinLagMs,
    long DeleteRetentionMs
);

/// <summary>The response of <see cref="PeerCallKind.Mirror"/>. Parts that were not requested are null.</summary>
internal sealed record MirrorResponse(
    ErrorCode Error = ErrorCode.None,
    string? Message = null,
    BrokerMirrors? Report = null,
    string? ClusterId = null,
    MirrorProblem? Problem = null,
    IReadOnlyDictionary<string, MirroredOffsetsResult>? Offsets = null,
    IReadOnlyDictionary<string, List<TopicPartition>>? CopiedOffsets = null,
    MirrorReceipt? Receipt = null,
    IReadOnlyList<MirroredOffset>? Starts = null,
    IReadOnlyDictionary<string, List<Guid>>? IdleShareGroups = null,
    IReadOnlyList<int>? RaisedShards = null
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(MirrorRequest))]
[JsonSerializable(typeof(MirrorResponse))]
internal sealed partial class MirrorJson : JsonSerializerContext;
