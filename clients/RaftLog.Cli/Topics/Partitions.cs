namespace RaftLog.Cli.Topics;

/// <summary>The --partition option and its validation.</summary>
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

    /// <exception cref="CliException">The topic has no such partition.</exception>
    internal static void Check(string topic, int partition, int count)
    {
        if (partition >= count)
            throw new CliException(
                ExitCode.NotFound,
                $"Topic {topic} has no partition {partition}.",
                $"It has {DisplayFormat.Count(count, "partition")}, numbered from 0.",
                $"raftlog topic describe {topic}"
            );
    }
}
