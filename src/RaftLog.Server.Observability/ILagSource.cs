using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>The inputs of the groups' figures that a scrape reads.</summary>
internal interface ILagSource
{
    /// <summary>The current time, in Unix ms.</summary>
    long NowMs { get; }

    /// <summary>Returns the groups that pass a filter. Offsets are the expensive part.</summary>
    Task<List<GroupSample>> GroupsAsync(
        Func<string, bool> isWanted,
        bool withOffsets,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the log start offsets and high watermarks, as far as the leaders respond.</summary>
    Task<IReadOnlyDictionary<TopicPartition, LogRange>> LogsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    );

    /// <summary>Describes the first records at the positions, as far as their leaders respond.</summary>
    Task<IReadOnlyDictionary<UnreadPosition, UnreadRecord>> UnreadAsync(
        IEnumerable<UnreadPosition> positions,
        CancellationToken cancellationToken
    );

    /// <summary>Lists the dead-letter topics whose redrive groups this broker coordinates.</summary>
    IEnumerable<DeadLetterTopic> DeadLetterTopics();
}
