using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The controller's decisions about the cluster's history in the object store (ADR 0035).</summary>
/// <remarks>
/// The controller reads the store before it decides. A decision that receives the <c>seen</c> state changes nothing,
/// and returns false, if that state has become outdated meanwhile.
/// </remarks>
public static class BackupDecisions
{
    /// <summary>
    /// Notes that the cluster has started from an offline backup. Its stored offsets are valid, but running clients are
    /// ahead of them. Each partition therefore starts a branch, which removes the groups' members. New producers must
    /// not get the ids of running ones.
    /// </summary>
    public static Decision<bool> RecordRollback(MetadataImage image, Guid id, long nowMs)
    {
        var recovery = ClusterDecisions.RecordRecovery(image, id, nowMs);
        var branches =
            from topic in image.TopicsByName.Values
            from partition in topic.Partitions
            select (topic.GroupOf(partition.Index), topic.BranchOf(partition.Index).Fork(id, sharedEnd: long.MaxValue));
        return new([.. recovery, new BranchesRecord([.. branches])], true);
    }

    /// <summary>Gives the cluster its backup id, unless it has one.</summary>
    public static Decision<bool> Begin(MetadataImage image, string id) =>
        Replace(image.Backup is null ? new BackupImage(id) : null);

    /// <summary>Commits the next revision of the history.</summary>
    public static Decision<bool> Revise(MetadataImage image, BackupImage seen, Guid token) =>
        Current(image, seen) switch
        {
            null => Replace(null),
            { Revision.Number: 0 } first => Replace(
                WithCounts(first, image) with
                {
                    Revision = first.Revision.Next(token),
                }
            ),
            var backup => new([new BackupRevisionRecord(backup.Revision.Next(token))], true),
        };

    /// <summary>Starts a new history, because another has written to the cluster's folder or taken it over.</summary>
    /// <param name="image">The controller's state.</param>
    /// <param name="seen">The state that the controller has compared with the store.</param>
    /// <param name="id">The new backup id.</param>
    /// <param name="token">The token of the first revision.</param>
    /// <param name="keepsOwnership">
    /// True if the old folder has only this cluster's history, so that it may delete there.
    /// </param>
    public static Decision<bool> Renew(
        MetadataImage image,
        BackupImage seen,
        string id,
        Guid token,
        long nowMs,
        bool keepsOwnership
    ) =>
        Replace(
            Current(image, seen) is { } backup
                ? WithCounts(backup, image).ContinueIn(id, token, nowMs) with
                {
                    TakenOver = keepsOwnership ? backup.TakenOver.Add(backup.Id) : backup.TakenOver,
                }
                : null
        );

    /// <summary>Fences the clusters of other backups, and lets this cluster delete objects there.</summary>
    public static Decision<bool> TakeOver(MetadataImage image, IEnumerable<string> ids) =>
        Replace(image.Backup is { } backup ? backup with { TakenOver = [.. backup.TakenOver.Union(ids)] } : null);

    /// <summary>Makes the leaders copy the objects of the sources, if there are any.</summary>
    public static Decision<bool> Detach(MetadataImage image) =>
        Replace(
            image.Backup is { IsDetaching: false, Sources.IsEmpty: false } backup
                ? backup with
                {
                    IsDetaching = true,
                }
                : null
        );

    /// <summary>Adds the dependencies of a restore, before its topics exist.</summary>
    public static Decision<bool> AddSources(MetadataImage image, RestoreOrder order) =>
        Replace(image.Backup is { } backup ? WithSources(backup, order) : null);

    /// <summary>Replaces the dependencies by those that the cluster's manifests have.</summary>
    public static Decision<bool> SetSources(
        MetadataImage image,
        BackupImage seen,
        IEnumerable<string> sources,
        IEnumerable<(Guid Topic, Guid Origin)> origins
    )
    {
        if (
            image.Backup is not { } backup
            || backup.Id != seen.Id
            || !backup.RestoredTopics.SequenceEqual(seen.RestoredTopics)
            || !backup.Sources.SetEquals(seen.Sources)
            || !backup.TopicOrigins.SetEquals(seen.TopicOrigins)
        )
            return Replace(null);
        var next = backup with { Sources = backup.Sources.Clear().Union(sources), TopicOrigins = [.. origins] };
        return Replace(
            next.Sources.SetEquals(backup.Sources) && next.TopicOrigins.SetEquals(backup.TopicOrigins)
                ? null
                : next with
                {
                    IsDetaching = backup.IsDetaching && !next.Sources.IsEmpty,
                }
        );
    }

    /// <summary>
    /// Forgets the restores of deleted topics, and adds the partition counts that format level 6 lacks.
    /// </summary>
    internal static BackupImage WithCounts(BackupImage backup, MetadataImage image) =>
        backup with
        {
            RestoredTopics = backup
                .RestoredTopics.Where(each => image.TopicsById.ContainsKey(each.Key))
                .ToImmutableSortedDictionary(
                    static each => each.Key,
                    each =>
                        each.Value with
                        {
                            Partitions = Math.Min(each.Value.Partitions, image.TopicsById[each.Key].Partitions.Length),
                        }
                ),
        };

    internal static BackupImage WithSources(BackupImage backup, RestoreOrder order) =>
        backup with
        {
            Sources = backup.Sources.Union(order.Origins.Select(static each => each.BackupId)).Remove(backup.Id),
            TopicOrigins = backup.TopicOrigins.Union(
                from each in order.Origins
                where each.Topic != each.Origin
                select (each.Topic, each.Origin)
            ),
        };

    private static BackupImage? Current(MetadataImage image, BackupImage seen) =>
        image.Backup is { } backup && (backup.Id, backup.Revision) == (seen.Id, seen.Revision) ? backup : null;

    private static Decision<bool> Replace(BackupImage? next) =>
        new(next is null ? [] : [new BackupRecord(next)], next is not null);
}
