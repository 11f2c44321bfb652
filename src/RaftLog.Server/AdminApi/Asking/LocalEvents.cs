using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// This broker's share of a page of events. Leaders and brokers that come and go are what Metadata tells any client. The other lines are for those
/// who may read the log.
/// </summary>
internal sealed class LocalEvents(IClusterMetadata cluster, RecentHistory history, Caller caller)
{
    private readonly bool _readsLog = caller.MayReadLog();

    /// <returns>The events that could be on the page, and how many pass the filters.</returns>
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

    /// <returns>Null for what is not the caller's to see, or is about a topic that is gone.</returns>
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
