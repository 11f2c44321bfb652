using System.Text;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Transactions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Log;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>Gives partitions their share groups' configs, and writes their dead letters.</summary>
internal sealed class ShareHost(
    IClusterMetadata cluster,
    InternalProducer producer,
    SubscriptionLookup subscriptions,
    TimeProvider time,
    TimeProvider calendar
) : IShareHost, IShareReaderLookup
{
    /// <summary>A large letter gets more time, because every write that times out may leave a duplicate.</summary>
    private const int BytesPerTimeout = 8 << 20;

    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(15);

    public ShareSettings SettingsOf(PublishedPartition partition, string groupId)
    {
        var image = cluster.Image;
        var group = cluster.Configs.GroupSettings(image, groupId);
        var topic = image.TryGetTopic(partition.Id.TopicId, out var found)
            ? cluster.Configs.TopicSettings(image, found)
            : null;
        return new ShareSettings(group, topic) { HasDeadLetters = HasDeadLetters(group, partition) };
    }

    public void WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed) =>
        _ = Task.Run(async () => completed(await TryWriteAsync(records)));

    public Task<ILookup<RaftGroupId, string>?> FindReadersAsync(IReadOnlyList<RaftGroupId> partitions) =>
        subscriptions.FindReadersAsync(partitions);

    internal void Register(PeerCallDispatcher dispatcher)
    {
        dispatcher.Register(PeerCallKind.AppendOwnBatch, producer.HandleBatchAsync);

        // The request is the topic's name, and the response is the error message or nothing, both in UTF-8.
        dispatcher.RegisterController(PeerCallKind.CreateDeadLetterTopic, async (_, request, token) =>
        {
            var topic = new NewTopic
            {
                Name = Encoding.UTF8.GetString(request.Span),
                Id = cluster.NewTopicId(),
                Configs =
                [
                    new(TopicConfigs.AcceptsDeadLetters, "true"),
                    new(TopicConfigs.RetentionMs, "-1"),
                    new(TopicConfigs.RetentionBytes, "-1"),
                ],
            };
            var results = await cluster.DecideAsync(
                machine => machine.DecideCreateTopics([topic], validateOnly: false),
                token
            );
            return Encoding.UTF8.GetBytes(results[0].Message ?? "");
        });
    }

    /// <summary>
    /// A letter that fails in its own dead-letter topic is not copied again, because that would never end.
    /// </summary>
    private static bool HasDeadLetters(GroupSettings group, PublishedPartition source) =>
        group.DeadLetterTopic.Length > 0 && group.DeadLetterTopic != source.Name.Topic;

    /// <summary>Returns the transaction outcomes that are known for some batches. May read the disk.</summary>
    private static (Offset StableEnd, AbortedTransactions Aborted) OutcomesOf(FailedRecords records)
    {
        var stableEnd = records.Partition.Status.LastStableOffset;
        if (!records.Batches.Any(static batch => new RecordBatchHeader(batch.Span).IsTransactional))
            return (stableEnd, AbortedTransactions.None);
        try
        {
            var first = new RecordBatchHeader(records.Batches[0].Span).BaseOffset;
            var end = Offset.Min(stableEnd, records.Ranges[^1].End);
            return (stableEnd, first < end ? records.AbortedBetween(first, end) : AbortedTransactions.None);
        }
        catch (LogCorruptException)
        {
            return (Offset.Zero, AbortedTransactions.None);
        }
    }

    private async Task<DeadLetterOutcome> TryWriteAsync(FailedRecords records)
    {
        using var timeout = new TimeoutSource(WriteTimeout, time);
        var end = records.Ranges[0].First;
        try
        {
            // A new leader's metadata may predate the config, and stale metadata must not discard records.
            if (!SettingsOf(records.Partition, records.GroupId).HasDeadLetters)
                await cluster.CallControllerAsync(PeerCallKind.ConfirmMetadata, default, timeout.Token);
            var group = cluster.Configs.GroupSettings(cluster.Image, records.GroupId);
            if (!HasDeadLetters(group, records.Partition))
                return new(IsWritten: false);

            var topic = group.DeadLetterTopic;
            if (await CheckTopicAsync(topic, timeout.Token) is { } problem)
                return new(IsWritten: false, $"topic {topic} {problem}") { End = end };

            (var batch, end) = BatchOf(records, group.CopiesDeadLetters);
            timeout.Restart(WriteTimeout * (1 + (batch.Length / BytesPerTimeout)));

            // Each retry uses the next partition, so that one offline partition does not block the letters.
            var selector = records.Partition.Name.Partition + records.Failures;
            return await producer.AppendBatchAsync(topic, selector, batch, timeout.Token) is { } failure
                ? new(IsWritten: false, $"topic {topic} is unavailable ({failure})") { End = end }
                : new(IsWritten: true) { End = end };
        }
#pragma warning disable CA1031 // The write's exception boundary: the partition logs the reason and retries.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return new(IsWritten: false, e is OperationCanceledException ? "the write timed out" : e.Message)
            {
                End = Offset.Max(end, records.Ranges[0].First + 1),
            };
        }
    }

    private (byte[] Batch, Offset End) BatchOf(FailedRecords records, bool copiesRecords)
    {
        var (source, nowMs) = (records.Partition, calendar.GetUtcNow().ToUnixTimeMilliseconds());
        var (stableEnd, aborted) = OutcomesOf(records);
        return new DeadLetterBatch(records.GroupId, source.Name, source.Id.TopicId, nowMs)
        {
            CopiesRecords = copiesRecords,
            StableEnd = stableEnd,
            Aborted = aborted,
        }.Build(records.Ranges, records.Batches);
    }

    /// <summary>The broker writes without ACL checks, so the topic must opt in.</summary>
    private async Task<string?> CheckTopicAsync(string name, CancellationToken cancellationToken)
    {
        var prefix = cluster.Configs.BrokerValue(cluster.Image, ShareConfigs.DeadLetterPrefix) ?? "";
        if (!name.StartsWith(prefix, StringComparison.Ordinal))
            return $"lacks the prefix '{prefix}' ({ShareConfigs.DeadLetterPrefix})";

        var missing = $"does not exist; create it with {TopicConfigs.AcceptsDeadLetters}=true";
        if (
            !cluster.Image.TryGetTopic(name, out _)
            && bool.Parse(cluster.Configs.BrokerValue(cluster.Image, ShareConfigs.DeadLetterAutoCreate).AsSpan())
        )
        {
            var response = await cluster.CallControllerAsync(
                PeerCallKind.CreateDeadLetterTopic,
                Encoding.UTF8.GetBytes(name),
                cancellationToken
            );
            missing = $"could not be created ({Encoding.UTF8.GetString(response.Bytes.Span)})";
        }

        var image = cluster.Image;
        if (!image.TryGetTopic(name, out var topic))
            return missing;
        var settings = cluster.Configs.TopicSettings(image, topic);
        if (settings.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
            return "is compacted, which would delete letters that share a key; set its config cleanup.policy=delete";
        return settings.Get(TopicConfigs.AcceptsDeadLetters)
            ? null
            : $"does not accept dead letters; set its config {TopicConfigs.AcceptsDeadLetters}=true";
    }
}
