namespace RaftLog.Admin.Models;

/// <summary>A recent cluster event.</summary>
/// <param name="Id">The unique event id.</param>
/// <param name="Time">The time in Unix milliseconds, by the recording broker's clock.</param>
/// <param name="Broker">The broker that recorded the event.</param>
/// <param name="Level">The severity.</param>
/// <param name="Kind">The event category.</param>
/// <param name="Message">A description of the event.</param>
/// <param name="Topic">The affected topic, if any.</param>
/// <param name="Partition">The affected partition, if any.</param>
/// <param name="Group">The affected consumer group, if any.</param>
internal sealed record ClusterEvent(
    string Id,
    long Time,
    int Broker,
    Severity Level,
    BrokerEventKind Kind,
    string Message,
    string? Topic,
    int? Partition,
    string? Group
);
