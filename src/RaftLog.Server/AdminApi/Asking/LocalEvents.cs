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
    internal Page<ClusterEvent> List(EventQuestion question)
    {
        var events = history.List()
            .Where(happening => (question.Kind is null ? !happening.IsAside : happening.Kind == question.Kind) && SeverityOf(happening.Level) >= question.Level)
            .Select(Tell)
            .OfType<ClusterEvent>()
            .Where(each => Paging.Finds(question.Search, each.Message))
            .ToList();
        return new Page<ClusterEvent>(question.Paging.Cut(events, EventQuestion.PlaceOf), events.Count, null, []);
    }

    private static Severity SeverityOf(LogLevel level) => level switch
    {
        >= LogLevel.Error => Severity.Error,
        LogLevel.Warning => Severity.Warning,
        _ => Severity.Info,
    };

    /// <returns>Null if the caller may not see the event, or it is an election in a deleted topic.</returns>
    private ClusterEvent? Tell(Happening happening)
    {
        var self = cluster.SelfId.Value;
        var told = new ClusterEvent(
            $"{self}-{history.StartedAtMs}-{happening.Number}", happening.TimeMs, self, SeverityOf(happening.Level), happening.Kind, happening.Text, happening.Topic,
            Partition: null, happening.ConsumerGroup);
        if (happening.Election is not var (group, term)) return _readsLog || happening.EventId == Hosting.Log.FenceChangedId ? told : null;
        if (group == RaftGroupId.ClusterMetadata) return told with { Message = $"Broker {self} is the controller in term {term.Value}." };
        return cluster.Image.TryGetTopic(group.TopicId, out var topic) && caller.Sees(topic.Name)
            ? told with { Message = $"Broker {self} leads {topic.Name}/{group.Partition} in term {term.Value}.", Topic = topic.Name, Partition = group.Partition }
            : null;
    }
}
