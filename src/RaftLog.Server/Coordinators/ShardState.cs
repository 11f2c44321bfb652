namespace RaftLog.Server.Coordinators;

/// <summary>What a shard is to its partition.</summary>
internal enum ShardState : byte
{
    /// <summary>Not active: another broker leads the partition, or none does, or the state is being released.</summary>
    Idle,

    /// <summary>Leads and reads the partition.</summary>
    Loading,

    /// <summary>Coordinates.</summary>
    Active,
}
