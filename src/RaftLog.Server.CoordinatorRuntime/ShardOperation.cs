namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>A unit of work posted to a <see cref="CoordinatorShard"/>.</summary>
internal abstract class ShardOperation
{
    /// <summary>The link to the next operation. Only the mailbox may use it.</summary>
    internal ShardOperation? Next { get; set; }

    internal abstract void Execute(CoordinatorShard shard);
}
