namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The disks of a cluster.</summary>
/// <param name="Items">One for each broker that answered.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record DiskList(IReadOnlyList<DiskUse> Items, IReadOnlyList<Gap> Missing);

/// <summary>A data directory and its file system.</summary>
/// <param name="Broker">Its broker.</param>
/// <param name="Path">The directory.</param>
/// <param name="TotalBytes">The size of the file system; null for a broker in memory.</param>
/// <param name="FreeBytes">What the broker could still write; null likewise.</param>
/// <param name="ReserveBytes">With less than this free, produces are refused (storage.minFreeDisk).</param>
/// <param name="LogBytes">The size of all replicas.</param>
/// <param name="IsFull">True while produces are refused for want of room.</param>
/// <param name="Largest">The ten largest replicas.</param>
internal sealed record DiskUse(
    int Broker, string Path, long? TotalBytes, long? FreeBytes, long ReserveBytes, long LogBytes, bool IsFull, IReadOnlyList<ReplicaSize> Largest);

/// <summary>The size of a replica.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Bytes">Its size.</param>
internal sealed record ReplicaSize(string Topic, int Partition, long Bytes);
