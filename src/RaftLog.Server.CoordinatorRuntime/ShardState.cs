namespace RaftLog.Server.CoordinatorRuntime;

internal enum ShardState : byte
{
    /// <summary>Not active: another broker leads the partition, or none does, or the state is being released.</summary>
    Idle,

    /// <summary>This broker leads the partition and is loading its state.</summary>
    Loading,

    Active,
}
