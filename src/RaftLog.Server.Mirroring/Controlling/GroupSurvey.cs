namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>A group at the source.</summary>
/// <param name="Id">The group id.</param>
/// <param name="IsEmpty">True if the group has no members.</param>
/// <param name="Offsets">Its committed offsets in the surveyed topics.</param>
internal sealed record SourceGroup(
    string Id,
    bool IsEmpty,
    Dictionary<TopicPartition, (long Offset, string Metadata)> Offsets
)
{
    /// <summary>True for a share group, whose offsets are those of its first unfinished records.</summary>
    internal bool IsShareGroup { get; init; }
}

/// <summary>The source's groups that a mirror selects.</summary>
/// <param name="Listed">The ids of all such groups.</param>
/// <param name="Groups">The groups that have offsets in the surveyed topics, by id.</param>
/// <param name="Problems">The problems of the groups whose offsets cannot be read.</param>
/// <param name="Removed">The copied offsets that the source has deleted.</param>
internal sealed record GroupSurvey(
    List<string> Listed,
    List<SourceGroup> Groups,
    List<MirrorProblem> Problems,
    List<(string GroupId, TopicPartition Partition)> Removed
)
{
    /// <summary>The warnings that no action ends, so that only a start and a promotion report them.</summary>
    internal IEnumerable<MirrorProblem> Notices =>
        Groups
            .Where(static each => each.IsShareGroup)
            .Select(static each => Mirroring.Problems.ShareGroups.For(each.Id));

    /// <summary>Leaves out the offsets in these topics, and keeps all groups.</summary>
    internal GroupSurvey Without(IReadOnlySet<string> topics) =>
        this with
        {
            Groups = Groups.ConvertAll(group =>
                group with
                {
                    Offsets = group.Offsets.Where(each => !topics.Contains(each.Key.Topic)).ToDictionary(),
                }
            ),
            Removed = Removed.FindAll(each => !topics.Contains(each.Partition.Topic)),
        };
}
