using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>
/// The groups of one scrape. Live groups come first, and offsets are sampled only for the first groups.
/// </summary>
/// <param name="All">All groups, without offsets.</param>
/// <param name="Exported">The groups that get series, in the order of their rank.</param>
/// <param name="Logs">The offsets of the partitions whose leaders have responded.</param>
/// <param name="DeadLetters">The waiting dead letters of each share group.</param>
internal sealed record GroupScrape(
    List<GroupSample> All,
    List<(GroupSample Group, List<ConsumerLag> Lags)> Exported,
    IReadOnlyDictionary<TopicPartition, LogRange> Logs,
    List<(string Group, CountRange Waiting)> DeadLetters
)
{
    /// <summary>
    /// A group without members is live for this long after a commit, as its consumers may assign partitions.
    /// </summary>
    private const long LiveAfterCommitMs = 60 * 60_000;

    private static readonly TimeSpan CoordinatorTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(1);

    internal static GroupScrape Empty { get; } = new([], [], new Dictionary<TopicPartition, LogRange>(), []);

    /// <exception cref="OperationCanceledException">The coordinators did not respond in time.</exception>
    internal static async Task<GroupScrape> ReadAsync(ILagSource source)
    {
        using var timeout = new CancellationTokenSource(CoordinatorTimeout);
        var (nowMs, letterTopics) = (source.NowMs, source.DeadLetterTopics().ToList());
        var all = await source.GroupsAsync(static _ => true, withOffsets: false, timeout.Token);

        // Twice the limit, so that the lag decides among the groups that were active last.
        var wanted = all.OrderByDescending(LivenessOf)
            .ThenByDescending(static group => group.CommittedAtMs)
            .Take(2 * GroupMetrics.GroupSeriesMax)
            .Select(static group => group.GroupId)
            .Concat(letterTopics.Select(static topic => topic.RedriveGroup))
            .ToHashSet();
        var sampled = await source.GroupsAsync(wanted.Contains, withOffsets: true, timeout.Token);
        var partitions = sampled.SelectMany(ConsumerLags.Of).Select(static lag => lag.Name);
        using var logTimeout = new CancellationTokenSource(LeaderTimeout);
        var logs = await source.LogsAsync(
            partitions.Concat(letterTopics.SelectMany(static topic => topic.Partitions)).ToHashSet(),
            logTimeout.Token
        );

        var exported = sampled
            .Select(group => (Group: group, Lags: ConsumerLags.Of(group).Select(lag => lag.With(logs)).ToList()))
            .OrderByDescending(each => LivenessOf(each.Group))
            .ThenByDescending(static each => DigitsOfLag(each.Lags))
            .ThenBy(static each => each.Group.GroupId, StringComparer.Ordinal)
            .Take(GroupMetrics.GroupSeriesMax)
            .ToList();
        var positions = exported.SelectMany(static each => each.Lags).FirstUnread().Take(GroupMetrics.LagSeriesMax);
        using var unreadTimeout = new CancellationTokenSource(LeaderTimeout);
        var unread = await source.UnreadAsync(positions, unreadTimeout.Token);
        return new(
            all,
            exported.ConvertAll(each => (each.Group, each.Lags.ConvertAll(lag => lag.With(unread)))),
            logs,
            CountDeadLetters(letterTopics, sampled, logs)
        );

        int LivenessOf(GroupSample group) =>
            group.Members > 0 ? 2
            : nowMs - group.CommittedAtMs < LiveAfterCommitMs ? 1
            : 0;
    }

    /// <summary>
    /// Ranks lag by order of magnitude, so that the set of exported groups stays stable between scrapes.
    /// </summary>
    private static int DigitsOfLag(List<ConsumerLag> lags) =>
        lags.Max(static lag => lag.Records.Max) is > 0 and var most ? (int)Math.Log10(most) + 1 : 0;

    private static List<(string, CountRange)> CountDeadLetters(
        List<DeadLetterTopic> topics,
        List<GroupSample> groups,
        IReadOnlyDictionary<TopicPartition, LogRange> logs
    )
    {
        var commits = groups.ToLookup(static group => group.GroupId, static group => group.Offsets);
        return topics.ConvertAll(topic => (topic.Group, topic.CountWaiting(logs, name => CommitOf(topic, name))));

        (long, string?) CommitOf(DeadLetterTopic topic, TopicPartition name) =>
            commits[topic.RedriveGroup]
                .SelectMany(static offsets => offsets)
                .Where(offset => (offset.Topic, offset.Partition) == (name.Topic, name.Partition))
                .Select(static offset => (offset.Position, offset.RedriveMetadata))
                .FirstOrDefault();
    }
}
