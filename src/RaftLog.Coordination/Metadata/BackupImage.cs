using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata;

/// <summary>The cluster's history in its object store, and the other backups that it depends on (ADR 0035).</summary>
/// <param name="Id">
/// The cluster's folder in the store. It has a random part, because a new cluster may be configured with the cluster id
/// of a lost one, and must not take that cluster's objects for its own garbage.
/// </param>
public sealed record BackupImage(string Id)
{
    /// <summary>The last revision that a controller has committed. Its number is 0 below format level 7.</summary>
    public BackupRevision Revision { get; init; }

    /// <summary>The folder that the cluster wrote before this one; null if there is none.</summary>
    public string? PreviousId { get; init; }

    /// <summary>The time in Unix ms at which the cluster left <see cref="PreviousId"/>.</summary>
    public long StartedMs { get; init; }

    /// <summary>The backup from which the cluster was restored; null if it was not.</summary>
    public string? RestoredFrom { get; init; }

    /// <summary>The topics whose replicas start from a backup, by id.</summary>
    public ImmutableSortedDictionary<Guid, RestoredTopic> RestoredTopics { get; init; } =
        ImmutableSortedDictionary<Guid, RestoredTopic>.Empty;

    /// <summary>The other backups whose objects the partitions may list.</summary>
    public ImmutableSortedSet<string> Sources { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The restored topics that may list objects of another topic id.</summary>
    public ImmutableSortedSet<(Guid Topic, Guid Origin)> TopicOrigins { get; init; } = [];

    /// <summary>
    /// The backups of earlier clusters in which this cluster deletes the objects that no history needs.
    /// </summary>
    public ImmutableArray<string> TakenOver { get; init; } = [];

    /// <summary>True while the leaders copy the objects of the sources to the cluster's own folder.</summary>
    public bool IsDetaching { get; init; }

    /// <summary>True while a topic that the cluster's restore left out stays in the backup that it came from.</summary>
    public bool MayRestoreFromSource => RestoredFrom is { } source && !TakenOver.Contains(source);

    /// <summary>Returns the plan from which a partition's first replicas start; null if they start empty.</summary>
    public string? PlanOf(Guid topic, int partition) =>
        RestoredTopics.TryGetValue(topic, out var restored) && partition < restored.Partitions ? restored.Plan : null;

    /// <summary>Starts a new history in another folder. The partitions keep listing objects of this one.</summary>
    public BackupImage ContinueIn(string id, Guid token, long nowMs) =>
        this with
        {
            Id = id,
            Revision = Revision.Next(token),
            PreviousId = Id,
            StartedMs = nowMs,
            Sources = Sources.Add(Id),
        };
}

/// <summary>
/// A point in a history. The controller commits it before it writes it to the store, so a revision in the store that
/// the metadata lacks proves that another history has written there.
/// </summary>
/// <param name="Number">Counts the revisions.</param>
/// <param name="Token">Distinguishes two histories that have reached the same number.</param>
public readonly record struct BackupRevision(long Number, Guid Token)
{
    /// <summary>Returns the following revision.</summary>
    public BackupRevision Next(Guid token) => new(Number + 1, token);
}

/// <summary>A topic that was restored from a backup.</summary>
/// <param name="Plan">The key of the object that lists the manifests.</param>
/// <param name="Partitions">The number of restored partitions. Partitions that are added later start empty.</param>
public readonly record struct RestoredTopic(string Plan, int Partitions);
