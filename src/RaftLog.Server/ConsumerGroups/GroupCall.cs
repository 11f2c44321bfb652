using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Coordinators;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>Something asked of a group's coordinator, and where the answer goes.</summary>
internal abstract class GroupCall : ShardCall
{
    /// <summary>Has the machine decide. On the shard's drain.</summary>
    internal abstract GroupDecision Decide(GroupMachine machine, in Moment now);

    /// <inheritdoc/>
    internal sealed override void Serve(HostedMachine machine, in Moment now) => ((HostedGroups)machine).Serve(this, now);
}
