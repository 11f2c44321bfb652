using System.Globalization;

namespace RaftLog.Client.Hosting.Setup;

/// <summary>
/// Finds the configs and offsets in a cluster through which a handler would lose failed records. Each check returns the
/// problem and its fix, or null.
/// </summary>
internal sealed class SetupChecks(RaftLogClient client)
{
    private const string Retention = "retention.ms";
    private const string QueueDeadLetters = "errors.deadletterqueue.topic.name";
    private const string CreatesDeadLetterTopics = "errors.deadletterqueue.auto.create.topics.enable";
    private const string QueueIsolation = "share.isolation.level";
    private const string QueueDeliveries = "share.delivery.count.limit";
    private const string Scheduling = "raftlog.share.scheduling.enable";

    /// <summary>A retention that is set on the topic itself is a deliberate choice.</summary>
    internal async Task<string?> FindExpiringDeadLettersAsync(string topic, CancellationToken ct) =>
        await RetentionOfAsync(topic, ct).ConfigureAwait(false) switch
        {
            { Time: { } retention, IsChosen: false } =>
                $"dead-letter topic {topic} has the default retention, so its letters expire after {retention}. Set {Retention} on the topic: -1 keeps them",
            _ => null,
        };

    internal async Task<string?> FindCompactedDeadLettersAsync(string topic, CancellationToken ct) =>
        (await RetentionOfAsync(topic, ct).ConfigureAwait(false)).IsCompacted ? Compacted("dead-letter", topic) : null;

    internal async Task<string?> FindExpiringRetriesAsync(RetryTopic retry, CancellationToken ct) =>
        await RetentionOfAsync(retry.Topic, ct).ConfigureAwait(false) switch
        {
            { IsCompacted: true } => Compacted("retry", retry.Topic),
            { Time: { } retention } when retention <= retry.Delay =>
                $"retry topic {retry.Topic} has a retention of {retention}, so its records expire before their delay of {retry.Delay}. Raise {Retention}, or shorten the delay",
            _ => null,
        };

    /// <summary>Startup cannot tell whether two patterns overlap, but the existing topics show it.</summary>
    internal async Task<string?> FindSharedTopicAsync(string groupId, Subscriptions subscriptions, CancellationToken ct)
    {
        await foreach (var topic in client.Admin.ListTopicsAsync(ct).ConfigureAwait(false))
        {
            if (subscriptions.CountHandlers(groupId, topic.Name) > 1)
                return $"several handlers read {topic.Name} in group {groupId}, so each gets only a part of the records. Give each handler its own GroupId";
        }

        return null;
    }

    /// <summary>A delivery limit that is set on the group is a deliberate choice to discard records.</summary>
    internal async Task<string?> FindDiscardingQueueAsync(string groupId, CancellationToken ct)
    {
        var configs = await client.Admin.DescribeGroupConfigAsync(groupId, ct).ConfigureAwait(false);
        return
            configs.TryGetValue(QueueDeadLetters, out var topic)
            && string.IsNullOrEmpty(topic.Value)
            && !configs.GetValueOrDefault(QueueDeliveries).IsOverridden
            ? $"queue {groupId} has no dead-letter topic, so it discards records that keep failing, even in a brief outage. Run raftlog queue create, or set {QueueDeliveries} on the group to accept that"
            : null;
    }

    internal async Task<string?> FindMissingQueueDeadLettersAsync(string groupId, CancellationToken ct)
    {
        var configs = await client.Admin.DescribeGroupConfigAsync(groupId, ct).ConfigureAwait(false);
        if (configs.GetValueOrDefault(QueueDeadLetters).Value is not { Length: > 0 } topic)
            return null;
        try
        {
            await client.Admin.DescribeTopicConfigAsync(topic, ct).ConfigureAwait(false);
            return null;
        }
        catch (RaftLogException e) when (e.ErrorCode == Protocol.ErrorCode.UnknownTopicOrPartition)
        {
            var brokers = (await client.Admin.DescribeClusterAsync(ct).ConfigureAwait(false)).Brokers;
            var id = (brokers.FirstOrDefault(static each => !each.IsFenced) ?? brokers[0]).Id;
            var ofBroker = await client.Admin.DescribeBrokerConfigAsync(id, ct).ConfigureAwait(false);
            return ofBroker.GetValueOrDefault(CreatesDeadLetterTopics).Value == "true"
                ? null
                : $"dead-letter topic {topic} of queue {groupId} does not exist, so failed records stay unfinished. Run raftlog queue create, which creates it";
        }
    }

    /// <summary>A level that is set on the group is a deliberate choice.</summary>
    internal async Task<string?> FindUncommittedReadsAsync(string groupId, CancellationToken ct) =>
        (await client.Admin.DescribeGroupConfigAsync(groupId, ct).ConfigureAwait(false)).GetValueOrDefault(
            QueueIsolation
        )
            is { Value: "read_uncommitted", IsOverridden: false }
            ? $"queue {groupId} also gets the records of aborted transactions, such as an outbox's. Set {QueueIsolation} on the group: read_committed skips them"
            : null;

    /// <summary>Finds a topic that ignores the delivery times of its records.</summary>
    /// <param name="topics">The topics that have such records.</param>
    /// <param name="ct">Cancels the check.</param>
    internal async Task<string?> FindUnscheduledTopicAsync(IEnumerable<string> topics, CancellationToken ct)
    {
        foreach (var topic in topics)
        {
            var configs = await client.Admin.DescribeTopicConfigAsync(topic, ct).ConfigureAwait(false);
            if (!bool.TryParse(configs.GetValueOrDefault(Scheduling).Value, out var isEnabled) || !isEnabled)
                return $"topic {topic} has no scheduling, so its records are delivered before their DeliverAt time. Set {Scheduling}=true on the topic";
        }

        return null;
    }

    /// <summary>
    /// Finds a topic that no member of the group reads, and whose next record is one of the group's retries.
    /// </summary>
    internal async Task<string?> FindFormerRetryTopicAsync(
        string groupId,
        Subscriptions subscriptions,
        CancellationToken ct
    )
    {
        var offsets = await client.Admin.ListGroupOffsetsAsync(groupId, ct).ConfigureAwait(false);
        var unread = offsets.Where(o => subscriptions.CountHandlers(groupId, o.Key.Topic) == 0).ToList();
        if (unread.Count == 0)
            return null;
        var group = await client.Admin.DescribeGroupAsync(groupId, ct).ConfigureAwait(false);
        var assigned = group.Members.SelectMany(static m => m.Partitions).Select(static p => p.Topic).ToHashSet();
        foreach (var topic in unread.GroupBy(static o => o.Key.Topic).Where(t => !assigned.Contains(t.Key)))
        {
            var from = Position.AtOffsets(topic.ToDictionary(static o => o.Key.Partition, static o => o.Value));
            if (await IsRetryAsync(topic.Key, from, groupId, ct).ConfigureAwait(false))
                return $"records of group {groupId} wait in retry topic {topic.Key}, which no handler reads. Add it to RetryTopics until its lag is 0, or delete the group's offsets in it";
        }

        return null;
    }

    private async Task<bool> IsRetryAsync(string topic, Position from, string groupId, CancellationToken ct)
    {
        var reader = client.CreateReader<byte[], byte[]>(topic, new() { PartitionBytesMax = 1, FetchBytesMax = 1 });
        await using (reader.ConfigureAwait(false))
        {
            try
            {
                await foreach (var record in reader.ReadAsync(from, until: Position.End, ct).ConfigureAwait(false))
                    return record.Headers.GetText(DeadLetterHeaders.Group) == groupId;
            }
            catch (RaftLogException e)
                when (e.ErrorCode is Protocol.ErrorCode.OffsetOutOfRange or Protocol.ErrorCode.TopicAuthorizationFailed)
            {
                // The group has left this topic long ago.
            }

            return false;
        }
    }

    private static string Compacted(string role, string topic) =>
        $"{role} topic {topic} is compacted, so it keeps only the last failed record of each key. Set cleanup.policy=delete";

    /// <returns>A null time if the topic's records do not expire.</returns>
    private async Task<(TimeSpan? Time, bool IsChosen, bool IsCompacted)> RetentionOfAsync(
        string topic,
        CancellationToken ct
    )
    {
        var configs = await client.Admin.DescribeTopicConfigAsync(topic, ct).ConfigureAwait(false);
        var retention = configs.GetValueOrDefault(Retention);
        var expires =
            long.TryParse(retention.Value, CultureInfo.InvariantCulture, out var ms)
            && ms >= 0
            && ms < TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond;
        var isCompacted =
            configs.GetValueOrDefault("cleanup.policy").Value?.Contains("compact", StringComparison.Ordinal) == true;
        return (
            expires ? TimeSpan.FromTicks(ms * TimeSpan.TicksPerMillisecond) : null,
            retention.IsOverridden,
            isCompacted
        );
    }
}
