using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>Something that happened lately.</summary>
/// <param name="Id">Tells it from all other events.</param>
/// <param name="Time">Milliseconds since 1970, by its broker's clock.</param>
/// <param name="Broker">The broker that noted it.</param>
/// <param name="Level">How much it matters.</param>
/// <param name="Kind">What it is about.</param>
/// <param name="Message">What happened.</param>
/// <param name="Topic">The topic, where it names one.</param>
/// <param name="Partition">The partition, likewise.</param>
/// <param name="Group">The consumer group, likewise.</param>
internal sealed record ClusterEvent(string Id, long Time, int Broker, Severity Level, HappeningKind Kind, string Message, string? Topic, int? Partition, string? Group);
