using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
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
    /// Returns the partitions whose offsets may be outdated. A request of all topics has none, because it lists the
    /// stored offsets for an admin tool. Runs in the coordinator's loop.
    /// </summary>
    internal static Candidates? Find(GroupMachine machine, OffsetFetchRequest.Group request)
    {
        HashSet<TopicPartition>? found = null;
        foreach (var topic in request.Topics ?? [])
        {
            foreach (var index in topic.PartitionIndexes)
            {
                if (machine.HasRecoveredOffset(request.GroupId, new(topic.Name, index)))
                    (found ??= []).Add(new(topic.Name, index));
            }
        }

        return found is null ? null : new(found, machine.HasMembers(request.GroupId));
    }

    /// <summary>Leaves the offset of a partition whose leader does not respond. Never throws.</summary>
    internal async Task RaiseAsync(OffsetFetchResponse.Group response, Candidates? candidates)
    {
        var offsets = (
            from topic in response.Topics
            from row in topic.Partitions
            let name = new TopicPartition(topic.Name, row.PartitionIndex)
            where row.CommittedOffset >= 0 && candidates?.Partitions.Contains(name) == true
            select (Name: name, Row: row)
        ).ToList();
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        if (candidates is { IsRunning: true })
            replays.Follow(response.GroupId, candidates.Partitions);
        var starts = await leaders.FindStartsAsync([.. offsets.Select(static each => each.Name)], timeout.Token);
        foreach (var (name, row) in offsets)
        {
            if (row.CommittedOffset >= starts.GetValueOrDefault(name))
                continue;
            (row.CommittedOffset, row.CommittedLeaderEpoch) = (starts[name], -1);
            row.Metadata = FinishedLetters.RewindMetadata(row.Metadata ?? "");
        }
    }

    /// <param name="Partitions">The partitions whose offsets a recovery has chosen.</param>
    /// <param name="IsRunning">False for a group without members, whose offsets a lag monitor may be reading.</param>
    internal sealed record Candidates(HashSet<TopicPartition> Partitions, bool IsRunning);
}
