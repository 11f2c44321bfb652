using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>
/// Collects the inputs of a group's figures, as far as the caller's ACLs allow. Missing inputs stay unknown.
/// </summary>
internal sealed class LagQueries(ApiServices services, Caller caller)
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Adds the leaders' offsets and reports to partitions that have only positions.</summary>
    internal async Task<Func<ConsumerLag, ConsumerLag>> ReadAsync(IReadOnlyCollection<ConsumerLag> lags)
    {
        using var timeout = new CancellationTokenSource(LeaderTimeout, services.Time);
        var logs = await services.Lags.LogsAsync(lags.Select(static lag => lag.Name).ToHashSet(), timeout.Token);
        var unread = await FindUnreadAsync(lags.Select(lag => lag.With(logs)).FirstUnread());
        return lag => lag.With(logs).With(unread);
    }

    internal async Task<IReadOnlyDictionary<UnreadPosition, UnreadRecord>> FindUnreadAsync(
        IEnumerable<UnreadPosition> positions
    )
    {
        using var timeout = new CancellationTokenSource(LeaderTimeout, services.Time);
        return await services.Lags.UnreadAsync(
            positions.Where(each => caller.CanDescribeTopic(each.Topic)),
            timeout.Token
        );
    }

    /// <summary>Omits the groups that have no dead-letter topic, or that the caller may not describe.</summary>
    internal async Task<Dictionary<string, DeadLetters>> CountDeadLettersAsync(IEnumerable<string> groups)
    {
        var wanted = groups.Where(id => caller.IsAuthorized(AclOperation.Describe, AclResource.Group, id)).ToHashSet();
        if (wanted.Count == 0)
            return [];
        var topics = DeadLetterTopic
            .ListAll(services.Image, services.Cluster.Configs)
            .Where(topic => wanted.Contains(topic.Group));
        return (
            await Task.WhenAll(
                topics.Select(async topic => (topic.Group, new DeadLetters(topic.Name, await CountAsync(topic))))
            )
        ).ToDictionary();
    }

    /// <summary>Returns a group's offsets with their metadata.</summary>
    /// <exception cref="ApiException">The caller is not authorized, or the coordinator does not respond.</exception>
    internal async Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListCommitsAsync(
        string group,
        CancellationToken ct
    )
    {
        if (!services.Groups.TryLocate(group, out var partition))
            return [];
        var coordinator = services.Leadership.Of(services.Image, partition).Leader;
        var query = new OffsetFetchRequest { GroupId = group, Topics = null };
        var response = coordinator.IsNone
            ? new() { ErrorCode = ErrorCode.CoordinatorNotAvailable }
            : await services.Calls.QueryAsync<OffsetFetchResponse>(caller, coordinator, query, version: 7, ct);
        if (response.ErrorCode != ErrorCode.None)
            throw ApiException.Of(response.ErrorCode, $"The offsets of group '{group}' cannot be read");
        return (
            from topic in response.Topics
            from row in topic.Partitions
            where row.CommittedOffset >= 0
            select (new TopicPartition(topic.Name, row.PartitionIndex), (row.CommittedOffset, (string?)row.Metadata))
        ).ToDictionary();
    }

    private async Task<CountRange> CountAsync(DeadLetterTopic topic)
    {
        if (!caller.CanDescribeTopic(topic.Name))
            return CountRange.Unknown;
        try
        {
            // The ends are read last, so that they include every letter that the commits have finished.
            using var timeout = new CancellationTokenSource(2 * LeaderTimeout, services.Time);
            var commits = topic.Partitions.Count == 0 ? [] : await ListCommitsAsync(topic.RedriveGroup, timeout.Token);
            return topic.CountWaiting(
                await services.Lags.LogsAsync(topic.Partitions, timeout.Token),
                commits.GetValueOrDefault
            );
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException)
        {
            return CountRange.Unknown;
        }
    }
}
