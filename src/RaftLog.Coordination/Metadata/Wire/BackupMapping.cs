using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Converts the backup records to and from their wire layouts.</summary>
/// <remarks>
/// A backup without a revision is written as at format level 6: with one plan, and without tagged fields.
/// </remarks>
internal static class BackupMapping
{
    public static BackupLayout ToLayout(BackupImage backup)
    {
        var layout = new BackupLayout
        {
            Id = backup.Id,
            RestoredFrom = backup.RestoredFrom,
            TakenOver = [.. backup.TakenOver],
        };
        if (backup.Revision.Number == 0)
        {
            layout.Plan = backup.RestoredTopics.Values.Select(static each => each.Plan.Split('/')[^1]).FirstOrDefault();
            layout.RestoredTopics = [.. backup.RestoredTopics.Keys];
            return layout;
        }

        (layout.Revision, layout.Token) = backup.Revision;
        (layout.PreviousId, layout.StartedMs, layout.IsDetaching) = (
            backup.PreviousId ?? "",
            backup.StartedMs,
            backup.IsDetaching
        );
        layout.Sources = [.. backup.Sources];
        layout.Restores =
        [
            .. from topic in backup.RestoredTopics
            group topic by topic.Value.Plan into restore
            select new BackupLayout.RestoreRow
            {
                Plan = restore.Key,
                Topics = [.. restore.Select(static topic => topic.Key)],
                Partitions = [.. restore.Select(static topic => topic.Value.Partitions)],
            },
        ];
        layout.TopicOrigins =
        [
            .. backup.TopicOrigins.Select(static each => new BackupLayout.OriginRow
            {
                Topic = each.Topic,
                Origin = each.Origin,
            }),
        ];
        return layout;
    }

    public static BackupRecord FromLayout(BackupLayout layout)
    {
        var backup = new BackupImage(layout.Id)
        {
            RestoredFrom = layout.RestoredFrom,
            TakenOver = [.. layout.TakenOver],
        };
        if (layout.Revision == 0)
        {
            var restored = new RestoredTopic($"{layout.Id}/restore/{layout.Plan}", int.MaxValue);
            return new(
                backup with
                {
                    RestoredTopics = backup.RestoredTopics.SetItems(
                        layout.RestoredTopics.Select(topic => KeyValuePair.Create(topic, restored))
                    ),
                    Sources = backup.Sources.Union(layout.TakenOver.Append(layout.RestoredFrom).OfType<string>()),
                }
            );
        }

        return new(
            backup with
            {
                Revision = new BackupRevision(layout.Revision, layout.Token),
                PreviousId = layout.PreviousId is "" ? null : layout.PreviousId,
                StartedMs = layout.StartedMs,
                IsDetaching = layout.IsDetaching,
                Sources = backup.Sources.Union(layout.Sources),
                RestoredTopics = backup.RestoredTopics.SetItems(
                    from row in layout.Restores
                    from topic in row.Topics.Zip(row.Partitions)
                    select KeyValuePair.Create(topic.First, new RestoredTopic(row.Plan, topic.Second))
                ),
                TopicOrigins = layout.TopicOrigins.Select(static row => (row.Topic, row.Origin)).ToImmutableSortedSet(),
            }
        );
    }

    public static BackupRevisionLayout ToLayout(BackupRevision revision) =>
        new() { Revision = revision.Number, Token = revision.Token };

    public static BackupRevisionRecord FromLayout(BackupRevisionLayout layout) =>
        new(new BackupRevision(layout.Revision, layout.Token));
}

[WireRecord("0", Flexible = "0+", RecordType = 56)]
internal sealed partial class BackupLayout
{
    public partial string Id { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? RestoredFrom { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? Plan { get; set; }

    public partial List<Guid> RestoredTopics { get; set; }

    public partial List<string> TakenOver { get; set; }

    [Field("0+", Tag = 0)]
    public partial long Revision { get; set; }

    [Field("0+", Tag = 1)]
    public partial Guid Token { get; set; }

    [Field("0+", Tag = 2)]
    public partial string PreviousId { get; set; }

    [Field("0+", Tag = 3)]
    public partial long StartedMs { get; set; }

    [Field("0+", Tag = 4)]
    public partial bool IsDetaching { get; set; }

    [Field("0+", Tag = 5)]
    public partial List<string> Sources { get; set; }

    [Field("0+", Tag = 6)]
    public partial List<RestoreRow> Restores { get; set; }

    [Field("0+", Tag = 7)]
    public partial List<OriginRow> TopicOrigins { get; set; }

    internal sealed partial class RestoreRow
    {
        public partial string Plan { get; set; }

        public partial List<Guid> Topics { get; set; }

        public partial List<int> Partitions { get; set; }
    }

    internal sealed partial class OriginRow
    {
        public partial Guid Topic { get; set; }

        public partial Guid Origin { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 57)]
internal sealed partial class BackupRevisionLayout
{
    public partial long Revision { get; set; }

    public partial Guid Token { get; set; }
}
