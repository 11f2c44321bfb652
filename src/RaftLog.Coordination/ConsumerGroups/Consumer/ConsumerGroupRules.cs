using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>Wires together the components that implement consumer groups (KIP-848).</summary>
internal sealed class ConsumerGroupRules
{
    private readonly GroupContext _context;
    private readonly ConsumerTimers _timers;

    internal ConsumerGroupRules(GroupContext context, RebalanceRules rebalances, JoinRules joins)
    {
        _context = context;
        _timers = new ConsumerTimers(context);
        var progress = new GroupEpochRules(context, _timers);
        var migrations = new MigrationRules(context, progress, rebalances, _timers);
        Departures = new DepartureRules(context, progress, _timers, migrations);
        Heartbeats = new HeartbeatRules(context, progress, Departures, migrations, _timers);
        ClassicMembers = new ClassicMemberRules(context, progress, Departures, migrations, _timers, joins);
        Descriptions = new ConsumerGroupDescriptions(context, progress);
    }

    internal HeartbeatRules Heartbeats { get; }

    internal ClassicMemberRules ClassicMembers { get; }

    internal DepartureRules Departures { get; }

    internal ConsumerGroupDescriptions Descriptions { get; }

    /// <summary>Restarts all member timers when the coordinator becomes leader.</summary>
    internal void BeginLeading(in DecisionTime now)
    {
        foreach (var group in _context.Groups.Values.OfType<ConsumerGroup>())
        {
            foreach (var member in group.Members)
            {
                _timers.RestartSessionTimer(group, member, now);
                _timers.AwaitRevocation(group, member, now);
            }
        }
    }

    /// <summary>
    /// Returns the consumer group that a classic member joins. Returns null if the group is classic, empty or missing;
    /// the member then joins a classic group.
    /// </summary>
    internal ConsumerGroup? FindJoinable(JoinGroupRequest request) =>
        _context.Find<ConsumerGroup>(request.GroupId) is { MembersCount: > 0 } group ? group : null;
}
