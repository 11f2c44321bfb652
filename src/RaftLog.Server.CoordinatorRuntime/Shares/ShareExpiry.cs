using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Deletes the expired share groups of this broker's coordinators, one at a time, as DeleteGroups does. A member that
/// joins meanwhile stops the deletion, and the next check repeats one that has failed.
/// </summary>
internal sealed class ShareExpiry : IDisposable
{
    private readonly CoordinatorServices _services;
    private readonly GroupCoordinator _groups;
    private readonly ShareStateService _shares;
    private readonly PeriodicTimer _timer;

    internal ShareExpiry(CoordinatorServices services, GroupCoordinator groups, ShareStateService shares)
    {
        var intervalMs = services
            .Cluster.Configs.BrokerSettings(services.Cluster.Image)
            .OffsetsRetentionCheckIntervalMs;
        (_services, _groups, _shares) = (services, groups, shares);
        _timer = new(TimeSpan.FromMilliseconds(Math.Min(intervalMs, int.MaxValue)), services.Time);
        _ = RunAsync();
    }

    public void Dispose() => _timer.Dispose();

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            try
            {
                foreach (var shard in _groups.LeaderShards.ToList())
                {
                    var expired = await ShareTasks.DecideAsync<Dictionary<string, ShareGroupView>>(
                        shard.Post,
                        static (shares, caller, now) => shares.DecideExpired(caller, now),
                        static _ => []
                    );
                    foreach (var (groupId, group) in expired)
                        await ExpireAsync(groupId, group);
                }
            }
            catch (Exception e)
            {
                BackgroundWorkLog.EscapedException(_services.Logger, nameof(ShareExpiry), e);
            }
        }
    }

    private async Task ExpireAsync(string groupId, ShareGroupView group)
    {
        var states = await _shares.DescribeAsync(groupId, group, _shares.PartitionsOf(group.Topics.Keys));
        if (Array.Exists(states, static state => state.ErrorCode != ErrorCode.None))
            return;
        var unfinished = states.Sum(static state => Math.Max(0, state.Lag));
        if (unfinished > 0 && !_shares.SettingsOf(groupId).ExpiresUnfinished)
            return;
        if ((await _shares.DeleteAsync(groupId, group)).Error == ErrorCode.None)
            GroupLog.ShareGroupExpired(_services.Logger, groupId, unfinished);
    }
}
