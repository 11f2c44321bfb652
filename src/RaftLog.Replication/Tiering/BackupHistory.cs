using System.Collections.Immutable;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// Describes the history that writes one folder of the object store, and the other folders that it needs (ADR 0035).
/// </summary>
/// <param name="Id">The backup id, which names the folder.</param>
public sealed record BackupHistory(string Id)
{
    /// <summary>The time of the folder's newest metadata in Unix ms, or 0. A running cluster renews it.</summary>
    public long TimeMs { get; init; }

    /// <summary>The folder that the cluster wrote before this history began; null if there is none.</summary>
    public string? PreviousId { get; init; }

    /// <summary>The time in Unix ms at which the cluster left <see cref="PreviousId"/>.</summary>
    public long StartedMs { get; init; }

    /// <summary>The other backups whose objects this history may list.</summary>
    public ImmutableSortedSet<string> Sources { get; init; } = [];

    /// <summary>The backups whose clusters this history has replaced.</summary>
    public ImmutableSortedSet<string> TakenOver { get; init; } = [];

    /// <summary>The number of partitions of each topic id.</summary>
    public IReadOnlyDictionary<Guid, int> Topics { get; init; } = ImmutableDictionary<Guid, int>.Empty;

    /// <summary>The number of topics that are not internal.</summary>
    public int UserTopics { get; init; }

    /// <summary>The restored topics that still list objects of another topic id.</summary>
    public ImmutableArray<(Guid Topic, Guid Origin)> TopicOrigins { get; init; } = [];

    /// <summary>The reason that the folder cannot be read, so that it may need any object; otherwise null.</summary>
    public string? Problem { get; init; }

    /// <summary>True if the history may list objects of another backup.</summary>
    public bool Needs(string backupId) => backupId != Id && (Problem is not null || Sources.Contains(backupId));
}
