namespace RaftLog.Replication.Tiering;

/// <summary>
/// The first byte of a <see cref="RemoteFormat"/> envelope. The numbers are stored, and never reused.
/// </summary>
public enum RemoteKind : byte
{
    /// <summary>Not a structure.</summary>
    None = 0,

    /// <summary>A partition's catalog. The number is also its type as a partition command.</summary>
    Catalog = 4,

    /// <summary>The footer of a data object.</summary>
    Footer = 16,

    /// <summary>Catalog rows that were moved to the store.</summary>
    Page = 17,

    /// <summary>The restore point of a partition.</summary>
    Manifest = 18,

    /// <summary>A copy of the cluster metadata.</summary>
    Metadata = 19,

    /// <summary>The manifests that a restore uses.</summary>
    RestorePlan = 20,

    /// <summary>The history that writes a folder.</summary>
    History = 21,
}
