using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>A request to a group coordinator, with its response callback.</summary>
internal abstract class GroupCall : ShardCall
{
    /// <summary>The offsets that the request commits; null for other requests.</summary>
    internal virtual OffsetCommitRequest? Offsets => null;

    /// <summary>True if the response depends on the members of a consumer group.</summary>
    internal virtual bool NamesMember => false;

    /// <summary>True if a consumer starts at the offsets in the response. A later move would fence it.</summary>
    internal virtual bool GivesPositions => false;

    /// <summary>Passes the request to the state machine. Runs in the shard's drain loop.</summary>
    internal abstract GroupDecision Decide(GroupMachine machine, in DecisionTime now);

    internal sealed override void Serve(HostedMachine machine, in DecisionTime now) =>
        ((HostedGroups)machine).Serve(this, now);
}
