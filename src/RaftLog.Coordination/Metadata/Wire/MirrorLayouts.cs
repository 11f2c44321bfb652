using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

[WireRecord("0", Flexible = "0+", RecordType = 64)]
internal sealed partial class SetMirrorLayout
{
    public partial string Source { get; set; }

    public partial string ClusterId { get; set; }

    public partial List<string> Topics { get; set; }

    public partial List<string> ExcludedTopics { get; set; }

    public partial List<string> Groups { get; set; }

    public partial short ReplicationFactor { get; set; }

    public partial long BytesPerSecondMax { get; set; }

    public partial bool IsStopped { get; set; }

    [Field("0+", Tag = 0)]
    public partial long CheckpointAtMs { get; set; }

    internal static SetMirrorLayout Of(MirrorImage mirror) =>
        new()
        {
            Source = mirror.Source,
            ClusterId = mirror.ClusterId,
            Topics = [.. mirror.Topics],
            ExcludedTopics = [.. mirror.ExcludedTopics],
            Groups = [.. mirror.Groups],
            ReplicationFactor = mirror.ReplicationFactor,
            BytesPerSecondMax = mirror.BytesPerSecondMax,
            IsStopped = mirror.IsStopped,
            CheckpointAtMs = mirror.CheckpointAtMs ?? 0,
        };

    internal SetMirrorRecord ToRecord() =>
        new(
            new MirrorImage(Source, ClusterId)
            {
                Topics = [.. Topics],
                ExcludedTopics = [.. ExcludedTopics],
                Groups = [.. Groups],
                ReplicationFactor = ReplicationFactor,
                BytesPerSecondMax = BytesPerSecondMax,
                IsStopped = IsStopped,
                CheckpointAtMs = CheckpointAtMs == 0 ? null : CheckpointAtMs,
            }
        );
}

[WireRecord("0", Flexible = "0+", RecordType = 65)]
internal sealed partial class RemoveMirrorLayout
{
    public partial string Source { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 66)]
internal sealed partial class SetTopicMirrorLayout
{
    public partial Guid TopicId { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? Source { get; set; }

    public partial Guid SourceTopicId { get; set; }

    public partial long PromotedAtMs { get; set; }

    internal static SetTopicMirrorLayout Of(SetTopicMirrorRecord record) =>
        new()
        {
            TopicId = record.TopicId,
            Source = record.Mirror?.Source,
            SourceTopicId = record.Mirror?.SourceTopicId ?? Guid.Empty,
            PromotedAtMs = record.Mirror?.PromotedAtMs ?? 0,
        };

    internal SetTopicMirrorRecord ToRecord() =>
        new(TopicId, Source is null ? null : new TopicMirror(Source, SourceTopicId, PromotedAtMs));
}
