namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>The parameters that distinguish group coordinators from transaction coordinators.</summary>
/// <param name="Topic">The internal topic that holds their records.</param>
/// <param name="Subject">A description for log messages, such as "consumer groups".</param>
/// <param name="NewMachine">Creates an empty state machine for a shard that is about to load.</param>
internal sealed record CoordinatorKind(string Topic, string Subject, Func<CoordinatorShard, HostedMachine> NewMachine);
