using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.Setup;

/// <summary>The group and the topics of a handler.</summary>
/// <param name="GroupId">The consumer group or share group.</param>
/// <param name="Topics">The handler's own topics.</param>
internal sealed record Subscription(string GroupId, IReadOnlyCollection<string> Topics)
{
    internal bool IsQueue { get; init; }

    internal TopicPattern? Pattern { get; init; }

    internal IReadOnlyCollection<string> RetryTopics { get; init; } = [];

    internal string? InstanceId { get; init; }

    /// <summary>The topics that the handler names, with its retry topics.</summary>
    internal IEnumerable<string> NamedTopics => Topics.Concat(RetryTopics);

    internal bool Includes(string topic) => NamedTopics.Contains(topic) || Pattern?.IsMatch(topic) == true;
}
