using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// Builds this broker's contribution to a page of events. Leader and fencing changes need no extra authorization, since Metadata exposes them to any
/// client. Other events require access to the broker log.
/// </summary>
internal sealed class LocalEvents(IClusterMetadata cluster, RecentHistory history, Caller caller)
{
    private readonly bool _readsLog = caller.MayReadLog();

    /// <returns>The candidate events for the page, and the number that match the filters.</returns>
    internal Page<ClusterEvent> List(EventListQuery question)
    {
        var events = history.List()
            .Where(brokerEvent => (question.Kind is null ? !brokerEvent.IsAside : brokerEvent.Kind == question.Kind) && SeverityOf(brokerEvent.Level) >= question.Level)
            .Select(Tell)
            .OfType<ClusterEvent>()
            .Where(each => Paging.Finds(question.Search, each.Message))
            .ToList();
        return new Page<ClusterEvent>(question.Paging.Cut(events, EventListQuery.PlaceOf), events.Count, null, []);
    }

    private static Severity SeverityOf(LogLevel level) => level switch
    {
        >= LogLevel.Error => Severity.Error,
        LogLevel.Warning => Severity.Warning,
        _ => Severity.Info,
    };

    /// <returns>Null if the caller may not see the event, or it is an election in a deleted topic.</returns>
    private ClusterEvent? Tell(BrokerEvent brokerEvent)
    {
        var self = cluster.SelfId.Value;
        var told = new ClusterEvent(
            $"{self}-{history.StartedAtMs}-{brokerEvent.Number}", brokerEvent.TimeMs, self, SeverityOf(brokerEvent.Level), brokerEvent.Kind, brokerEvent.Text, brokerEvent.Topic,
            Partition: null, brokerEvent.ConsumerGroup);
        if (brokerEvent.Election is not var (group, term)) return _readsLog || brokerEvent.EventId == Hosting.Log.FenceChangedId ? told : null;
        if (group == RaftGroupId.ClusterMetadata) return told with { Message = $"Broker {self} is the controller in term {term.Value}." };
        return cluster.Image.TryGetTopic(group.TopicId, out var topic) && caller.Sees(topic.Name)
            ? told with { Message = $"Broker {self} leads {topic.Name}/{group.Partition} in term {term.Value}.", Topic = topic.Name, Partition = group.Partition }
            : null;
    }
}
