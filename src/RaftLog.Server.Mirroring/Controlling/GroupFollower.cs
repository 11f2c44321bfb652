using System.Collections.Concurrent;
using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Sources;
using Offsets = System.Collections.Generic.Dictionary<
    RaftLog.Primitives.TopicPartition,
    (long Offset, string Metadata)
>;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Copies the offsets of the source's consumer groups, and the start offsets of its share groups.</summary>
internal sealed class GroupFollower(
    SourceCluster source,
    MirrorCalls calls,
    OffsetWriter writer,
    MirrorServices services
)
{
    private const int ConcurrentReads = 64;
    private const string ShareProtocol = "share";

    internal OffsetDeletions Deletions { get; } = new();

    /// <param name="mirror">Selects the groups.</param>
    /// <param name="metadata">The source's metadata of all topics.</param>
    /// <param name="topics">The topics whose offsets matter.</param>
    /// <param name="promoted">The topics whose groups must have no offsets in open transactions.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="SourceException">The groups cannot be listed.</exception>
    internal async Task<GroupSurvey> ReadAsync(
        MirrorImage mirror,
        SourceMetadata metadata,
        IReadOnlySet<string> topics,
        IReadOnlySet<string> promoted,
        CancellationToken ct
    )
    {
        if (mirror.Groups.IsEmpty)
            return new([], [], [], []);
        var listed = (await source.ListGroupsAsync(ct)).FindAll(each =>
            NamePatterns.AnyMatches(mirror.Groups, each.GroupId)
        );
        var hidden = await FindHiddenAsync(mirror, listed, ct);
        var (copied, unknown) = await ListCopiedAsync(mirror, topics, listed, ct);
        var shares = IdsOf(listed, static group => group.ProtocolType == ShareProtocol);
        var isAll = promoted.Count > 0 && promoted.Count == topics.Count;

        // A group may be missing from the list for lack of an ACL, so only its offsets show that it is gone. An empty
        // source is not asked, because it would create its offsets topic, which prevents its restore.
        var (groups, failures) = await ReadEachAsync(
            listed
                .Select(static group => group.GroupId)
                .Union(copied.Where(group => group.Any(metadata.Has)).Select(static group => group.Key)),
            topics,
            (id, token) =>
                shares.Contains(id)
                    ? ReadStartOffsetsAsync(id, metadata, token)
                    : ReadOffsetsAsync(id, promoted, isAll, token),
            ct
        );
        var (deleted, kept) = await ClassifyMissingAsync(groups, copied, metadata, topics, ct);
        var active = IdsOf(listed, static group => group.GroupState is not ("Empty" or "Dead")).ToHashSet();
        return new(
            listed.ConvertAll(static each => each.GroupId),
            [
                .. from each in groups
                where each.Value.Count > 0
                let isShare = shares.Contains(each.Key)
                select new SourceGroup(each.Key, !active.Contains(each.Key), each.Value) { IsShareGroup = isShare },
            ],
            [
                .. unknown,
                .. metadata.OfflineCoordinators.Select(static each => Problems.NoSourceCoordinator.For($"{each}")),
                .. failures,
                .. kept,
                .. hidden,
                .. await CompareConfigsAsync(shares, ct),
            ],
            deleted
        );
    }

    /// <summary>
    /// Stores the offsets, never beyond the copied records. A partition that does not follow the source keeps its
    /// offsets, because the source's may refer to other records.
    /// </summary>
    /// <param name="reports">The leaders' reports, gathered after the offsets were read.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The problems.</returns>
    internal async Task<List<MirrorProblem>> WriteAsync(GroupSurvey survey, MirrorReports reports, CancellationToken ct)
    {
        var image = services.Cluster.Image;
        var present = survey.Groups.SelectMany(
            group => group.Offsets.SelectMany(each => Cap(each.Key, each.Value.Offset, each.Value.Metadata)),
            static (group, offset) => (group.Id, Offset: offset)
        );
        var removed = survey.Removed.SelectMany(
            each => Cap(each.Partition, MirroredOffset.Removed, ""),
            static (each, offset) => (Id: each.GroupId, Offset: offset)
        );
        var offsets = present
            .Concat(removed)
            .GroupBy(static each => each.Id, static each => each.Offset)
            .ToDictionary(static group => group.Key, static group => group.ToList());
        var shares = survey
            .Groups.Where(static group => group.IsShareGroup)
            .Select(static group => group.Id)
            .ToHashSet();
        var results = await writer.SendAsync(calls, offsets, shares, ct);
        return
        [
            .. from each in results
            let problem = each.Value switch
            {
                { Error: { } error } => Problems.OffsetsNotCopied(error),
                { Differs: true } => Problems.GroupDiffers,
                { IsLocal: true } => Problems.GroupMoved,
                _ => null,
            }
            where problem is not null
            select problem.For(each.Key),
        ];

        IEnumerable<MirroredOffset> Cap(TopicPartition name, long offset, string metadata) =>
            image.TryGetTopic(name.Topic, out var topic)
            && reports[name] is { State: MirrorCondition.Copying, EndOffset: { } end }
                ? [new(name.Topic, topic.Id, name.Partition, Math.Min(offset, end.Value), metadata)]
                : [];
    }

    private static List<string> IdsOf(
        List<ListGroupsResponse.ListedGroup> groups,
        Predicate<ListGroupsResponse.ListedGroup> selects
    ) => groups.FindAll(selects).ConvertAll(static group => group.GroupId);

    /// <summary>Returns the groups' offsets in the topics, and the problems of the unreadable groups, by id.</summary>
    private static async Task<(SortedDictionary<string, Offsets> Groups, List<MirrorProblem> Failures)> ReadEachAsync(
        IEnumerable<string> groupIds,
        IReadOnlySet<string> topics,
        Func<string, CancellationToken, Task<Offsets>> readOne,
        CancellationToken ct
    )
    {
        var (read, failures) = (new ConcurrentDictionary<string, Offsets>(), new ConcurrentBag<MirrorProblem>());
        await Parallel.ForEachAsync(
            groupIds,
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentReads, CancellationToken = ct },
            async (id, token) =>
            {
                try
                {
                    read[id] = (await readOne(id, token)).Where(each => topics.Contains(each.Key.Topic)).ToDictionary();
                }
                catch (SourceException e)
                {
                    failures.Add(e.Problem.For(id));
                }
            }
        );
        return (
            new(read, StringComparer.Ordinal),
            [.. failures.OrderBy(static each => each.Resources[0], StringComparer.Ordinal)]
        );
    }

    /// <summary>Returns the copied offsets that the source has deleted, and warns of the other missing ones.</summary>
    private async Task<(List<(string, TopicPartition)> Deleted, List<MirrorProblem> Kept)> ClassifyMissingAsync(
        SortedDictionary<string, Offsets> groups,
        ILookup<string, TopicPartition> copied,
        SourceMetadata metadata,
        IReadOnlySet<string> topics,
        CancellationToken ct
    )
    {
        var here = copied.SelectMany(static each => each, static (each, name) => (each.Key, name)).ToHashSet();
        Deletions.RecordRead(
            metadata.CoordinatorEpochs,
            groups.SelectMany(static each => each.Value.Keys, static (each, name) => (each.Key, name)),
            each => here.Contains(each) || !topics.Contains(each.Partition.Topic)
        );
        List<(string GroupId, TopicPartition Partition)> missing =
        [
            .. from each in groups
            from name in copied[each.Key].Except(each.Value.Keys)
            where metadata.Has(name)
            select (each.Key, name),
        ];
        if (missing.Count == 0)
            return ([], []);
        var later = await source.ReadMetadataAsync([TopicNames.ConsumerOffsets], ct);
        var deleted = Deletions.SelectDeleted(missing, later.CoordinatorEpochs);
        var kept = missing.Except(deleted).Select(static each => each.GroupId).Distinct();
        return (deleted, [.. kept.Select(static id => Problems.OffsetsOnlyHere.For(id))]);
    }

    /// <summary>
    /// Kafka's start offset can stay behind the last finished records. A group without lag has finished all records up
    /// to an end that was read earlier.
    /// </summary>
    private async Task<Offsets> ReadStartOffsetsAsync(string groupId, SourceMetadata metadata, CancellationToken ct)
    {
        var idle =
            from each in await source.ReadStartOffsetsAsync(groupId, ct)
            let leader = metadata.FindLeader(each.Key, new(source.Name, Guid.Empty)).Leader
            where each.Value.Lag == 0 && leader is not null
            select new SourcePartition(each.Key, Guid.Empty, leader);
        var ends = await source.Leaders.ReadOffsetsAsync(idle, SourceLeaders.Latest, ct);
        return (await source.ReadStartOffsetsAsync(groupId, ct)).ToDictionary(
            static each => each.Key,
            each => (Math.Max(each.Value.Offset, each.Value.Lag == 0 ? ends.GetValueOrDefault(each.Key).Offset : 0), "")
        );
    }

    /// <summary>
    /// A busy transactional group is never stable, so a partial promotion waits only for its own groups.
    /// </summary>
    private async Task<Offsets> ReadOffsetsAsync(
        string groupId,
        IReadOnlySet<string> promoted,
        bool isAll,
        CancellationToken ct
    )
    {
        var offsets = await source.ReadOffsetsAsync(groupId, requireStable: isAll, ct);
        return !isAll && offsets.Keys.Any(each => promoted.Contains(each.Topic))
            ? await source.ReadOffsetsAsync(groupId, requireStable: true, ct)
            : offsets;
    }

    /// <summary>Compares the configs that RaftLog has, and that either cluster sets for a group.</summary>
    private async Task<List<MirrorProblem>> CompareConfigsAsync(List<string> groupIds, CancellationToken ct)
    {
        try
        {
            List<MirrorProblem> problems = [];
            foreach (
                var (id, (error, configs)) in await source.ReadConfigsAsync(groupIds, ct, ConfigResourceType.Group)
            )
            {
                var own = services.Cluster.Image.ConfigsOfGroup(id);
                List<string> differing =
                [
                    .. from known in GroupConfigs.Registry.Definitions
                    join config in configs on known.Name equals config.Name
                    where own.GetValueOrDefault(config.Name) is { } value ? value != config.Value : config.IsOverride
                    select config.Name,
                ];
                if (error != ErrorCode.None)
                    problems.Add(Problems.GroupConfigsUnknown(error.DefaultMessage()).For(id));
                else if (differing.Count > 0)
                    problems.Add(Problems.GroupConfigsDiffer(differing).For(id));
            }

            return problems;
        }
        catch (SourceException e)
        {
            return [Problems.GroupConfigsUnknown(e.Problem.Message).For(groupIds)];
        }
    }

    /// <summary>Warns of the patterns that may match groups which the source does not list.</summary>
    private async Task<List<MirrorProblem>> FindHiddenAsync(
        MirrorImage mirror,
        List<ListGroupsResponse.ListedGroup> listed,
        CancellationToken ct
    )
    {
        var patterns = mirror.Groups.Except(listed.Select(static group => group.GroupId)).ToList();
        return patterns.Count > 0 && await source.MayHideGroupsAsync(ct) ? [Problems.GroupsHidden.For(patterns)] : [];
    }

    /// <summary>
    /// Returns the partitions in which this cluster has copied offsets, by group. A share group's position is not
    /// marked as copied, so one that the source lacks may be this cluster's own, and is only reported.
    /// </summary>
    private async Task<(ILookup<string, TopicPartition> Copied, List<MirrorProblem> Problems)> ListCopiedAsync(
        MirrorImage mirror,
        IReadOnlySet<string> topics,
        List<ListGroupsResponse.ListedGroup> atSource,
        CancellationToken ct
    )
    {
        var (responses, _) = await calls.BroadcastAsync(
            new MirrorRequest(ListsOffsets: true),
            MirrorCalls.BrokerTimeout,
            ct
        );
        var copied =
            from each in responses
            from listed in each.Response.CopiedOffsets ?? new Dictionary<string, List<TopicPartition>>()
            where NamePatterns.AnyMatches(mirror.Groups, listed.Key)
            from partition in listed.Value
            where topics.Contains(partition.Topic)
            select (listed.Key, partition);
        var idle =
            from each in responses
            from listed in each.Response.IdleShareGroups ?? new Dictionary<string, List<Guid>>()
            where NamePatterns.AnyMatches(mirror.Groups, listed.Key)
            where
                listed.Value.Exists(id =>
                    services.Cluster.Image.TryGetTopic(id, out var topic) && topics.Contains(topic.Name)
                )
            select listed.Key;
        return (
            copied.ToLookup(static each => each.Key, static each => each.partition),
            [
                .. responses.Select(static each => each.Response.Problem).OfType<MirrorProblem>(),
                .. idle.Except(atSource.Select(static group => group.GroupId))
                    .Select(static id => Problems.ShareGroupOnlyHere.For(id)),
            ]
        );
    }
}
