using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>
/// Protects an offset that a recovery has chosen from retention (ADR 0044), because <c>auto.offset.reset</c> would skip
/// the group's backlog. A consumer gets at least the log start offset, and retention then waits for its group.
/// </summary>
internal sealed class OutdatedOffsets(LeaderOffsetFetcher leaders, ReplayFollower replays, TimeProvider time)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the partitions whose offsets may be outdated, and has retention wait for the group. A request of all
    /// topics has none, because it lists the stored offsets for an admin tool. Runs in the coordinator's loop.
    /// </summary>
    internal HashSet<TopicPartition>? Find(GroupMachine machine, MetadataImage image, OffsetFetchRequest.Group request)
    {
        HashSet<TopicPartition>? outdated = null;
        foreach (var topic in request.Topics ?? [])
        {
            // A mirror delays trims, so an operator's seek after a promotion can also name an expired record.
            var isJustPromoted = image.TopicsByName.GetValueOrDefault(topic.Name)?.Mirror?.PromotedAtMs > 0;
            foreach (var index in topic.PartitionIndexes)
            {
                if (isJustPromoted || machine.HasRecoveredOffset(request.GroupId, new(topic.Name, index)))
                    (outdated ??= []).Add(new(topic.Name, index));
            }
        }

        // A lag monitor also reads the offsets of groups that do not run.
        if (outdated is not null && machine.HasMembers(request.GroupId))
            replays.Follow(request.GroupId, outdated);
        return outdated;
    }

    /// <summary>Leaves the offset of a partition whose leader does not respond. Never throws.</summary>
    internal async Task RaiseAsync(OffsetFetchResponse.Group response, HashSet<TopicPartition>? partitions)
    {
        var offsets = (
            from topic in response.Topics
            from row in topic.Partitions
            let name = new TopicPartition(topic.Name, row.PartitionIndex)
            where row.CommittedOffset >= 0 && partitions?.Contains(name) == true
            select (Name: name, Row: row)
        ).ToList();
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        var starts = await leaders.FindStartsAsync([.. offsets.Select(static each => each.Name)], timeout.Token);
        foreach (var (name, row) in offsets)
        {
            if (row.CommittedOffset >= starts.GetValueOrDefault(name))
                continue;
            (row.CommittedOffset, row.CommittedLeaderEpoch) = (starts[name], -1);
            row.Metadata = FinishedLetters.RewindMetadata(row.Metadata ?? "");
        }
    }
}
