using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Moves a share group back if its partition was uploaded later than its output. A record would otherwise be restored
/// as finished, without its dead letter or the records that its worker wrote.
/// </summary>
/// <param name="outputCompleteMs">The time before which all output is restored, in Unix ms.</param>
internal sealed class QueueRewind(
    RemoteStorage storage,
    ConfigLookup configs,
    BackupSurvey survey,
    long outputCompleteMs
)
{
    private const string Reason = "The output or the dead letters of its last records may be missing.";

    private readonly ILookup<string, RestorePoint> _topics = survey.Partitions.ToLookup(static each => each.Topic.Name);

    /// <summary>Returns the survey with the rewound share groups.</summary>
    internal async Task<(BackupSurvey Survey, List<GroupRewind> Changes)> ApplyAsync()
    {
        var queues = await Concurrently.SelectAsync(survey.Partitions, ApplyAsync);
        return (
            survey with
            {
                Partitions = Array.ConvertAll(queues, static each => each.Point),
            },
            [.. queues.SelectMany(static each => each.Changes)]
        );
    }

    private async Task<(RestorePoint Point, List<GroupRewind> Changes)> ApplyAsync(RestorePoint point)
    {
        List<GroupRewind> changes = [];
        if (point.Backup is not { } backup)
            return (point, changes);
        foreach (var group in ShareRewind.GroupsOf(backup))
        {
            // A state has only the outcomes from before its time.
            var completeMs = Math.Min(outputCompleteMs, FindLettersCompleteMs(group) ?? long.MaxValue);
            if (backup.TimeMs <= completeMs)
                continue;
            var earlier = await new RestorePoints(storage, survey.Id, backup.Group)
                .ReadAsync([])
                .FirstOrDefaultAsync(each => each.TimeMs <= completeMs && backup.Continues(each));
            if (ShareRewind.Apply(backup, group, earlier) is not var (rewound, from, to))
                continue;
            backup = rewound;
            var start = backup.StartOffset.Value;
            var reason =
                to >= start
                    ? Reason
                    : $"The output of offsets {to} to {start - 1} may be missing, but those records were trimmed, and cannot be delivered again.";
            changes.Add(new GroupRewind(group, point.Topic.Name, point.Index, from, Math.Max(to, start), reason));
        }

        return (point with { Backup = backup }, changes);
    }

    /// <summary>Returns null if the group has no dead letters, or if the operator does without them.</summary>
    private long? FindLettersCompleteMs(string group)
    {
        var (image, timeMs) = (survey.Metadata.Image, survey.Metadata.TimeMs);
        var topic = configs.GroupSettings(image, group).DeadLetterTopic;

        // The first dead letter may have created the topic after the metadata was uploaded.
        return topic.Length > 0 && !image.TopicsByName.ContainsKey(topic)
            ? timeMs
            : _topics[topic].Where(static each => each.IsUploaded).Min(static each => (long?)each.CompleteMs);
    }
}
