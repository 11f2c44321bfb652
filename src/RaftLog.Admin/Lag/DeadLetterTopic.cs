using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Lag;

/// <summary>
/// A share group's dead-letter topic. Counts the letters that wait for a redrive, without reading them.
/// </summary>
/// <param name="Group">The share group.</param>
/// <param name="Name">The topic.</param>
/// <param name="Partitions">The topic's partitions; empty until it is created.</param>
/// <param name="IsShared">True if other groups write their letters to the topic too.</param>
internal sealed record DeadLetterTopic(string Group, string Name, List<TopicPartition> Partitions, bool IsShared)
{
    /// <summary>The consumer group whose offsets mark the finished letters.</summary>
    internal string RedriveGroup => Group + ShareConfigs.RedriveGroupSuffix;

    /// <summary>Lists the topic of each group that has one.</summary>
    internal static IEnumerable<DeadLetterTopic> ListAll(MetadataImage image, ConfigLookup configs) =>
        from id in image.GroupConfigs.Keys
        group id by configs.GroupSettings(image, id).DeadLetterTopic into users
        where users.Key.Length > 0
        let partitions = PartitionsOf(image, users.Key)
        let isShared = users.Count() > 1
        from id in users
        select new DeadLetterTopic(id, users.Key, partitions, isShared);

    /// <param name="logs">The offsets of the partitions whose leaders have responded.</param>
    /// <param name="commitOf">Returns the commit of <see cref="RedriveGroup"/>; the default if there is none.</param>
    internal CountRange CountWaiting(
        IReadOnlyDictionary<TopicPartition, LogRange> logs,
        Func<TopicPartition, (long Offset, string? Metadata)> commitOf
    )
    {
        var offsets = CountRange.Sum(
            Partitions.Select(name =>
                logs.TryGetValue(name, out var log) ? Count(log, commitOf(name)) : CountRange.Unknown
            )
        ) ?? CountRange.Of(0);
        return IsShared ? offsets with { Min = 0 } : offsets;
    }

    private static List<TopicPartition> PartitionsOf(MetadataImage image, string name) =>
        image.TryGetTopic(name, out var topic)
            ? [.. topic.Partitions.Select(each => new TopicPartition(name, each.Index))]
            : [];

    /// <summary>
    /// Progress that is corrupt, or beyond the end as after a restore, says nothing about the letters.
    /// </summary>
    private static CountRange Count(LogRange log, (long Offset, string? Metadata) commit)
    {
        try
        {
            var finished = FinishedLetters.FromCommit(commit.Offset, commit.Metadata);
            if (finished.End <= log.End)
                return CountRange.Of(finished.UnfinishedBelow(log.End) - finished.UnfinishedBelow(log.Start));
        }
        catch (FormatException)
        {
            // The redrive reports the corruption.
        }

        return new(0, log.End - log.Start);
    }
}
