namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// A state of the source to which a standby can advance (ADR 0041). Its parts are read in the order of the parameters,
/// so the positions are not below the starts, and their output is below the ends.
/// </summary>
/// <param name="ReadAtMs">The time before the first read.</param>
/// <param name="Topics">The mirrored topics at that time.</param>
/// <param name="Starts">The source's log start offsets.</param>
/// <param name="Positions">The offsets of consumer groups, and the start offsets of share groups.</param>
/// <param name="Ends">The source's high watermarks, also in the selected topics that are not created here.</param>
internal sealed record Checkpoint(
    long ReadAtMs,
    List<TopicImage> Topics,
    Dictionary<TopicPartition, long> Starts,
    GroupSurvey Positions,
    SourceEnds Ends
)
{
    /// <summary>Leaves out the positions and trims in these topics.</summary>
    internal Checkpoint Without(IReadOnlySet<string> topics) =>
        this with
        {
            Starts = Starts.Where(each => !topics.Contains(each.Key.Topic)).ToDictionary(),
            Positions = Positions.Without(topics),
        };
}

/// <summary>The high watermarks of a source.</summary>
/// <param name="Known">The ends that were read.</param>
/// <param name="Unknown">The problems of the other partitions, each for one partition.</param>
internal sealed record SourceEnds(Dictionary<TopicPartition, long> Known, List<MirrorProblem> Unknown)
{
    /// <summary>The partitions' leader epochs before the checkpoint's first read.</summary>
    internal Dictionary<TopicPartition, int> Epochs { get; init; } = [];
}
