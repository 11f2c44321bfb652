namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>What the coordinator knows of a client beside its request.</summary>
/// <param name="Ticket">Where its answer goes.</param>
/// <param name="Version">The version of its request.</param>
/// <param name="ClientId">Its name for itself.</param>
/// <param name="ClientHost">Its address, in Kafka's form: <c>/10.0.0.7</c>.</param>
public readonly record struct GroupCaller(ITicket Ticket, short Version, string ClientId, string ClientHost);
