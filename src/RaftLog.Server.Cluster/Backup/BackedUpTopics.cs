using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Finds a topic in the copies of a backup's metadata, also if it was deleted or created again.</summary>
internal sealed class BackedUpTopics(ClusterBackup backup, string backupId)
{
    /// <summary>Returns the topic, and the copy that describes it best at the given time.</summary>
    /// <exception cref="BackupException">No topic matches, or several do.</exception>
    internal async Task<(BackedUpMetadata Metadata, TopicImage Topic)> FindAsync(
        string name,
        Guid? topicId,
        long? beforeMs
    )
    {
        // For each id, newest first: its newest copy, or the newest copy before the time, or else its oldest copy.
        OrderedDictionary<Guid, (BackedUpMetadata Metadata, TopicImage Topic)> found = [];
        Dictionary<Guid, long> lastSeenMs = [];
        var hint = "";
        await foreach (var copy in backup.Metadata.ReadAllAsync(backupId, []))
        {
            hint = hint.Length > 0 ? hint : copy.PreviousFolderHint;
            if (
                copy.Image.TopicsByName.TryGetValue(name, out var topic)
                && topic.Id == (topicId ?? topic.Id)
                && (
                    !found.TryGetValue(topic.Id, out var later)
                    || (later.Metadata.TimeMs > beforeMs && !await LacksPartitionsAsync(topic, later.Topic, beforeMs))
                )
            )
            {
                found[topic.Id] = (copy, topic);
                lastSeenMs.TryAdd(topic.Id, copy.TimeMs);
            }
        }

        if (found.Count == 1)
            return found.GetAt(0).Value;
        if (found.Count == 0)
            throw new BackupException(
                ErrorCode.ResourceNotFound,
                $"Backup {backupId} has no topic '{name}'{(topicId is { } id ? $" with id {id.ToKafkaString()}" : "")}. A deleted topic stays in its backup for {DisplayFormat.Duration(backup.Storage.Options.LongDelay)}.{hint}"
            );
        foreach (var (position, each) in (beforeMs is null ? [] : found.Values.ToList()).Index())
        {
            // A later topic may lack a manifest of that time only because it was swept. An earlier topic must therefore
            // have been in the metadata until then, and the metadata is uploaded at least once per lease.
            if (position > 0 && beforeMs - lastSeenMs[each.Topic.Id] > backup.Folder.Lease.TotalMilliseconds)
                break;
            if (await HasManifestAsync(each.Topic.GroupOf(0), beforeMs))
                return each;
        }

        var choices = found.Values.Select(static each =>
            $"{each.Topic.Id.ToKafkaString()} (seen at {DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(each.Metadata.TimeMs))})"
        );
        throw new BackupException(
            ErrorCode.InvalidRequest,
            $"Backup {backupId} has {found.Count} topics that were named '{name}'. Select one with --id. They are, newest first: {string.Join(", ", choices)}."
        );
    }

    /// <summary>
    /// True if a copy is older than partitions that existed at the time. The sweep keeps a copy for the sake of a
    /// deleted topic, and deletes the copies that followed it.
    /// </summary>
    private async Task<bool> LacksPartitionsAsync(TopicImage earlier, TopicImage later, long? beforeMs)
    {
        foreach (var added in later.Partitions.Skip(earlier.Partitions.Length))
        {
            if (await HasManifestAsync(later.GroupOf(added.Index), beforeMs))
                return true;
        }

        return false;
    }

    private ValueTask<bool> HasManifestAsync(RaftGroupId group, long? beforeMs) =>
        new RestorePoints(backup.Storage, backupId, group).ReadAsync([]).AnyAsync(each => each.StoredMs <= beforeMs);
}
