using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>Adapts an application's source, which knows only groups and end offsets.</summary>
internal sealed class EndsOnlyLagSource(IGroupMetricsSource source) : ILagSource
{
    public long NowMs { get; init; }

    public async Task<List<GroupSample>> GroupsAsync(
        Func<string, bool> isWanted,
        bool withOffsets,
        CancellationToken cancellationToken
    ) => [.. (await source.GroupsAsync(cancellationToken)).Where(group => isWanted(group.GroupId))];

    public async Task<IReadOnlyDictionary<TopicPartition, LogRange>> LogsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) =>
        (await source.EndsAsync(partitions, cancellationToken)).ToDictionary(
            static end => end.Key,
            static end => new LogRange(0, end.Value)
        );

    public Task<IReadOnlyDictionary<UnreadPosition, UnreadRecord>> UnreadAsync(
        IEnumerable<UnreadPosition> positions,
        CancellationToken cancellationToken
    ) =>
        Task.FromResult<IReadOnlyDictionary<UnreadPosition, UnreadRecord>>(
            new Dictionary<UnreadPosition, UnreadRecord>()
        );

    public IEnumerable<DeadLetterTopic> DeadLetterTopics() => [];
}
