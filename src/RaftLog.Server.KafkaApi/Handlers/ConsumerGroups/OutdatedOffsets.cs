using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>
/// Gives a consumer at least the log start offset, if a recovery has chosen its offset (ADR 0044). Such an offset can
/// be older than the retention, and <c>auto.offset.reset</c> would then skip the group's backlog.
/// </summary>
internal sealed class OutdatedOffsets(LeaderOffsetFetcher leaders, TimeProvider time)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Returns the partitions whose offsets may be outdated. A request of all topics has none, because it lists the
    /// stored offsets for an admin tool. Runs in the coordinator's loop.
    /// </summary>
    internal static HashSet<TopicPartition>? Find(GroupMachine machine, OffsetFetchRequest.Group request)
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

        return found;
    }

    /// <summary>Leaves the offset of a partition whose leader does not respond in time. Never throws.</summary>
    internal async Task RaiseAsync(OffsetFetchResponse.Group response, HashSet<TopicPartition>? partitions)
    {
        var offsets = (
            from topic in response.Topics
            from row in topic.Partitions
            let name = new TopicPartition(topic.Name, row.PartitionIndex)
            where row.CommittedOffset >= 0 && partitions?.Contains(name) == true
            select (Name: name, Row: row)
        ).ToList();
        var starts = await FindStartsAsync([.. offsets.Select(static each => each.Name)]);
        foreach (var (name, row) in offsets)
        {
            if (row.CommittedOffset >= starts.GetValueOrDefault(name))
                continue;
            (row.CommittedOffset, row.CommittedLeaderEpoch) = (starts[name], -1);
            row.Metadata = FinishedLetters.RewindMetadata(row.Metadata ?? "");
        }
    }

    /// <summary>Retries, because consumers rejoin while a recovered partition's leader is not known yet.</summary>
    private async Task<Dictionary<TopicPartition, long>> FindStartsAsync(List<TopicPartition> missing)
    {
        Dictionary<TopicPartition, long> starts = [];
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        while (!timeout.IsCancellationRequested)
        {
            foreach (var (name, start) in await leaders.FindStartsAsync(missing, timeout.Token))
                starts[name] = start;
            missing.RemoveAll(name => starts.ContainsKey(name) || leaders.Locate(name).Group == default);
            if (missing.Count == 0)
                break;
            await Task.Delay(RetryInterval, time, CancellationToken.None);
        }

        return starts;
    }
}
