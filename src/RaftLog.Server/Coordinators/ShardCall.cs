using RaftLog.Coordination;
using RaftLog.Protocol;

namespace RaftLog.Server.Coordinators;

/// <summary>Something asked of a coordinator, and where the answer goes.</summary>
internal abstract class ShardCall : ShardOperation, ITicket
{
    /// <summary>True for what is too small and too frequent to be turned away when the coordinator cannot keep up.</summary>
    internal virtual bool AppendsNothing => false;

    /// <summary>Has the machine decide; it is of the kind that the call was posted to. On the shard's drain.</summary>
    internal abstract void Serve(HostedMachine machine, in Moment now);

    /// <summary>The answer, committed. Any thread, once or not at all; must not block.</summary>
    internal abstract void Answer(object response);

    /// <summary>There is no answer, or not here. Any thread; must not block.</summary>
    internal abstract void Fail(ErrorCode error);

    /// <inheritdoc/>
    internal sealed override void Execute(CoordinatorShard shard) => shard.Serve(this);
}
