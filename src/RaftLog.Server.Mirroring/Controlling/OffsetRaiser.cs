using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Mirroring.Calls;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Raises the copied offsets to the log start offsets for a promotion. A partition trims before its checkpoint if its
/// disk is full, or the source has overtaken it. A broker responds only for the partitions that it leads, so the work
/// is complete when every partition is confirmed, not when every broker has responded.
/// </summary>
/// <param name="source">The mirror's source.</param>
/// <param name="topics">The topics of the promotion.</param>
/// <param name="addsMissing">True to give a group an offset in each partition of its topics.</param>
internal sealed class OffsetRaiser(
    string source,
    List<TopicImage> topics,
    bool addsMissing,
    MirrorCalls calls,
    MirrorServices services
)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the partitions, also of <c>__consumer_offsets</c>, that are unconfirmed at the end.</summary>
    internal async Task<List<TopicPartition>> RunAsync(TimeSpan timeout, CancellationToken ct)
    {
        var started = services.Time.GetTimestamp();
        while (true)
        {
            var unconfirmed = await RaiseAsync(ct);
            if (unconfirmed.Count == 0 || services.Time.GetElapsedTime(started) >= timeout)
                return unconfirmed;
            await Task.Delay(RetryInterval, services.Time, ct);
        }
    }

    private static TopicPartition NameOf(MirroredOffset start) => new(start.Topic, start.Partition);

    private async Task<List<TopicPartition>> RaiseAsync(CancellationToken ct)
    {
        if (!services.Cluster.Image.TryGetTopic(TopicNames.ConsumerOffsets, out var offsetsTopic))
            return [];
        var (leaders, _) = await calls.BroadcastAsync(new(source, Trims: []), MirrorCalls.BrokerTimeout, ct);

        // A deposed leader may report an older start.
        var reported = leaders
            .SelectMany(static each => each.Response.Starts ?? [])
            .OrderByDescending(static each => each.Offset)
            .DistinctBy(NameOf)
            .ToDictionary(NameOf);
        List<MirroredOffset> starts =
        [
            .. from topic in topics
            from partition in topic.Partitions
            let unknown = new MirroredOffset(topic.Name, topic.Id, partition.Index, 0, "")
            select reported.GetValueOrDefault(NameOf(unknown), unknown),
        ];
        var unconfirmed = starts.Select(NameOf).Except(reported.Keys).ToList();
        var trimmed = reported.Values.Where(static each => each.Offset > 0).ToList();
        var added = addsMissing ? starts : [];
        if (trimmed.Count + added.Count == 0)
            return unconfirmed;
        var (coordinators, _) = await calls.BroadcastAsync(
            new(source, MinOffsets: trimmed, NewPartitions: added),
            MirrorCalls.BrokerTimeout,
            ct
        );
        return
        [
            .. unconfirmed,
            .. offsetsTopic
                .Partitions.Select(static each => each.Index)
                .Except(coordinators.SelectMany(static each => each.Response.RaisedShards ?? []))
                .Select(index => new TopicPartition(offsetsTopic.Name, index)),
        ];
    }
}
