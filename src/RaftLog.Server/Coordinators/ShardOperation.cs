namespace RaftLog.Server.Coordinators;

/// <summary>What is posted to a <see cref="CoordinatorShard"/>.</summary>
internal abstract class ShardOperation
{
    /// <summary>The next in the mailbox; the mailbox's own.</summary>
    internal ShardOperation? Next { get; set; }

    /// <summary>Does it, on the shard's drain.</summary>
    internal abstract void Execute(CoordinatorShard shard);
}
