using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata;

/// <summary>The cluster's identity in its object store, and the backup from which it was restored (ADR 0035).</summary>
/// <param name="Id">
/// The cluster's folder in the store. It has a random part, because a new cluster may be configured with the cluster id
/// of a lost one, and must not take that cluster's objects for its own garbage.
/// </param>
public sealed record BackupImage(string Id)
{
    /// <summary>The backup from which the cluster was restored; null if it was not.</summary>
    public string? RestoredFrom { get; init; }

    /// <summary>
    /// The name of the object that lists the restore's manifests; null if the cluster was not restored.
    /// </summary>
    public string? Plan { get; init; }

    /// <summary>The topics whose replicas start from the plan.</summary>
    public ImmutableSortedSet<Guid> RestoredTopics { get; init; } = [];

    /// <summary>
    /// The backups of earlier clusters in which this cluster deletes the objects that it no longer needs.
    /// </summary>
    public ImmutableArray<string> TakenOver { get; init; } = [];
}
