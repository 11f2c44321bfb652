namespace RaftLog.Admin.Models;

/// <summary>The disks of a cluster.</summary>
/// <param name="Items">One disk for each broker that responded.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record DiskList(IReadOnlyList<DiskUse> Items, IReadOnlyList<Gap> Missing);

/// <summary>A data directory and its file system.</summary>
/// <param name="Broker">The broker id.</param>
/// <param name="Path">The directory.</param>
/// <param name="TotalBytes">The size of the file system; null for an in-memory broker.</param>
/// <param name="FreeBytes">The free space available to the broker; null for an in-memory broker.</param>
/// <param name="ReserveBytes">The free space below which produces are rejected (storage.minFreeDisk).</param>
/// <param name="LogBytes">The size of all replicas.</param>
/// <param name="IsFull">True while produces are rejected for lack of disk space.</param>
/// <param name="Largest">The ten largest replicas.</param>
internal sealed record DiskUse(
    int Broker,
    string Path,
    long? TotalBytes,
    long? FreeBytes,
    long ReserveBytes,
    long LogBytes,
    bool IsFull,
    IReadOnlyList<ReplicaSize> Largest
);

/// <summary>The size of a replica.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size in bytes.</param>
internal sealed record ReplicaSize(string Topic, int Partition, long Bytes);
