using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>Options for <see cref="DataDirectory.Open"/>.</summary>
public sealed record DataDirectoryOptions
{
    /// <summary>The directory's path as the user knows it; used only in messages.</summary>
    public required string Location { get; init; }

    /// <summary>The configured node id. A directory that belongs to another node is rejected.</summary>
    public required NodeId NodeId { get; init; }

    /// <summary>The configured cluster id; null to accept the id stored in the directory.</summary>
    public string? ClusterId { get; init; }

    /// <summary>Identifies the machine's current boot (<see cref="MachineBoot.ReadId"/>).</summary>
    public required string BootId { get; init; }

    /// <summary>The program's name and version, stored in <c>meta.json</c> for information only.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>Generates the uuid of a new directory.</summary>
    public Func<Guid> NewNodeUuid { get; init; } = KafkaUuid.NewTypeable;
}
