using Microsoft.Extensions.Logging;
using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Builds this broker's contribution to a page of events. Leader and fencing changes need no extra authorization, since
/// Metadata exposes them to any client. Other events require access to the broker log.
/// </summary>
internal sealed class LocalEvents(IClusterMetadata cluster, RecentHistory history, Caller caller)
{
    private readonly bool _readsLog = caller.CanReadLog();

    /// <returns>The candidate events for the page, and the number that match the filters.</returns>
    internal Page<ClusterEvent> List(EventListQuery query)
    {
        var stored = history.List();
        var events = stored
            .Where(brokerEvent =>
                (query.Kind is null ? !brokerEvent.IsRoutine : brokerEvent.Kind == query.Kind)
                && SeverityOf(brokerEvent.Level) >= query.Level
            )
            .Select(ToClusterEvent)
            .OfType<ClusterEvent>()
            .Where(each => Paging.MatchesSearch(query.Search, each.Message))
            .ToList();
        if (query.Kind is null)
            events = ElectionBursts.Merge(
                events,
                isTruncated: stored.Count(static each => each.Election is not null) == RecentHistory.PerKindMax
            );
        return new Page<ClusterEvent>(
            query.Paging.SelectPageItems(events, EventListQuery.SortPositionOf),
            events.Count,
            null,
            []
        );
    }

    private static Severity SeverityOf(LogLevel level) =>
        level switch
        {
            >= LogLevel.Error => Severity.Error,
            LogLevel.Warning => Severity.Warning,
            _ => Severity.Info,
        };

    /// <returns>Null if the caller may not see the event, or it is an election in a deleted topic.</returns>
    private ClusterEvent? ToClusterEvent(BrokerEvent brokerEvent)
    {
        var self = cluster.SelfId.Value;
        var clusterEvent = new ClusterEvent(
            $"{self}-{history.StartedAtMs}-{brokerEvent.Number}",
            brokerEvent.TimeMs,
            self,
            SeverityOf(brokerEvent.Level),
            brokerEvent.Kind,
            brokerEvent.Text,
            brokerEvent.Topic,
            Partition: null,
            brokerEvent.ConsumerGroup
        );
        if (brokerEvent.Election is not var (group, term))
            return _readsLog || brokerEvent.EventId == ControllerLog.FenceChangedId ? clusterEvent : null;
        if (group == RaftGroupId.ClusterMetadata)
            return clusterEvent with { Message = $"Broker {self} is the controller in term {term.Value}." };
        return cluster.Image.TryGetTopic(group.TopicId, out var topic) && caller.CanDescribeTopic(topic.Name)
            ? clusterEvent with
            {
                Message = $"Broker {self} leads {topic.Name}-{group.Partition} in term {term.Value}.",
                Topic = topic.Name,
                Partition = group.Partition,
            }
            : null;
    }
}
