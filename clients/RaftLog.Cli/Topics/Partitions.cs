using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Topics;

/// <summary>The --partition option, and the validation of partition numbers.</summary>
internal static class Partitions
{
    internal static Option<int[]> Option(string description) =>
        Values.Repeatable(
            "--partition",
            "N",
            $"{description} Can be repeated.",
            static text => (int)Values.ParseNumber(text, 0, int.MaxValue),
            "-p"
        );

    internal static async Task<Dictionary<int, LogRange>> ReadRangesAsync(
        AdminClient admin,
        string topic,
        CancellationToken ct
    )
    {
        var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, ct);
        var ends = await admin.ListOffsetsAsync(topic, Position.End, ct);
        return ends.ToDictionary(
            static end => end.Key,
            end => new LogRange(starts.GetValueOrDefault(end.Key), end.Value)
        );
    }

    /// <inheritdoc cref="Check"/>
    internal static async Task<PartitionDescription> DescribeAsync(
        AdminClient admin,
        TopicPartition name,
        CancellationToken ct
    )
    {
        var partitions = (await admin.DescribeTopicAsync(name.Topic, ct)).Partitions;
        Check(name.Topic, name.Partition, partitions.Count);
        return partitions[name.Partition];
    }

    /// <exception cref="CliException">The topic has no such partition.</exception>
    internal static void Check(string topic, int partition, int count, string? advice = null)
    {
        if (partition >= count)
            throw new CliException(
                ExitCode.NotFound,
                $"Topic {topic} has no partition {partition}.",
                $"It has {DisplayFormat.Count(count, "partition")}, numbered from 0.",
                advice ?? $"raftlog topic describe {topic}"
            );
    }
}
