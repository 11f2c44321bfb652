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
/// <param name="TotalInodes">The file system's inodes; null if it has no fixed number.</param>
/// <param name="FreeInodes">The free inodes; null if the file system has no fixed number.</param>
/// <param name="Holders">
/// The ten largest uses of the file system: of its inodes if those are scarcer than its bytes.
/// </param>
internal sealed record DiskUse(
    int Broker,
    string Path,
    long? TotalBytes,
    long? FreeBytes,
    long ReserveBytes,
    long LogBytes,
    bool IsFull,
    IReadOnlyList<ReplicaSize> Largest,
    long? TotalInodes = null,
    long? FreeInodes = null,
    IReadOnlyList<DiskShare>? Holders = null
);

/// <summary>One use of a file system, and the way to release it.</summary>
/// <param name="Kind">A stable identifier, such as retainedRecords or quarantine.</param>
/// <param name="Topic">The topic; null if the files belong to none.</param>
/// <param name="Description">A noun phrase that names the holder.</param>
/// <param name="Bytes">The approximate size.</param>
/// <param name="Files">The approximate number of inodes.</param>
/// <param name="Advice">The next step, with the data that it deletes.</param>
/// <param name="Command">The command for the last sentence of the advice; null if there is none.</param>
internal sealed record DiskShare(
    string Kind,
    string? Topic,
    string Description,
    long Bytes,
    long Files,
    string Advice,
    string? Command
);

/// <summary>The size of a replica.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size in bytes.</param>
internal sealed record ReplicaSize(string Topic, int Partition, long Bytes);
