namespace RaftLog.Server.Coordinators;

/// <summary>What tells the coordinators of groups from those of transactions.</summary>
/// <param name="Topic">The internal topic that holds their records.</param>
/// <param name="Subject">What they coordinate, for the log: "consumer groups".</param>
/// <param name="NewMachine">Makes a machine without any state, for a shard that is about to load.</param>
internal sealed record CoordinatorKind(string Topic, string Subject, Func<CoordinatorShard, HostedMachine> NewMachine);
