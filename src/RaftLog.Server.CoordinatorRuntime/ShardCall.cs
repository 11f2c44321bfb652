using RaftLog.Coordination;
using RaftLog.Protocol;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>A request to a coordinator, with its response callback.</summary>
internal abstract class ShardCall : ShardOperation, IRequestHandle
{
    /// <summary>
    /// True for cheap, frequent requests, which are exempt from rejection when the coordinator is overloaded.
    /// </summary>
    internal virtual bool AppendsNothing => false;

    /// <summary>
    /// Passes the request to the state machine, whose type matches the coordinator the call was posted to. Runs in the
    /// shard's drain loop.
    /// </summary>
    internal abstract void Serve(HostedMachine machine, in DecisionTime now);

    /// <summary>Delivers the committed response. Called at most once, on any thread; must not block.</summary>
    internal abstract void Respond(object response);

    /// <summary>Fails the request. Called on any thread; must not block.</summary>
    internal abstract void Fail(ErrorCode error);

    internal sealed override void Execute(CoordinatorShard shard) => shard.Serve(this);
}
