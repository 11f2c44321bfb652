using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Models;

/// <summary>The backups in the object store.</summary>
/// <param name="Items">One backup per cluster that has used the store, most recently written first.</param>
internal sealed record BackupList(IReadOnlyList<BackupSummary> Items);

/// <summary>The folder of one cluster in the object store.</summary>
/// <param name="Id">The backup id: the cluster id and a random part.</param>
/// <param name="Time">The time in Unix milliseconds at which the cluster last uploaded its metadata.</param>
/// <param name="IsOwn">True for this cluster's backup.</param>
/// <param name="IsSource">True if this cluster was restored from the backup.</param>
internal sealed record BackupSummary(string Id, long Time, bool IsOwn, bool IsSource);

/// <summary>The contents of a backup, as read from the object store.</summary>
/// <param name="Id">The backup id.</param>
/// <param name="Time">The time of the metadata, in Unix milliseconds.</param>
/// <param name="Users">The number of users.</param>
/// <param name="Acls">The number of ACLs.</param>
/// <param name="Partitions">The partitions, by topic name and index.</param>
/// <param name="Problems">Newer copies of the metadata that are corrupt.</param>
internal sealed record BackupDetail(
    string Id,
    long Time,
    int Users,
    int Acls,
    IReadOnlyList<BackupPartition> Partitions,
    IReadOnlyList<string> Problems
);

/// <summary>A partition in a backup.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="TopicId">The topic id, in the format of Kafka's tools.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="ReplicationFactor">The topic's number of replicas in the cluster that wrote the backup.</param>
/// <param name="Time">The restore point in Unix milliseconds; null if the partition was never uploaded.</param>
/// <param name="StartOffset">The first offset.</param>
/// <param name="EndOffset">The exclusive end of the records.</param>
/// <param name="PendingRecords">
/// The number of offsets that were committed at the restore point, but not uploaded.
/// </param>
/// <param name="Bytes">The size in the object store.</param>
/// <param name="Problems">Missing objects and corrupt manifests.</param>
internal sealed record BackupPartition(
    string Topic,
    string TopicId,
    int Partition,
    int ReplicationFactor,
    long? Time,
    Int64Text StartOffset,
    Int64Text EndOffset,
    long PendingRecords,
    long Bytes,
    IReadOnlyList<string> Problems
);

/// <summary>A request to upload all committed records and the metadata now.</summary>
/// <param name="DryRun">True to only count the partitions.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record BackupRequest(bool DryRun = false);

/// <summary>The result of a backup.</summary>
/// <param name="Id">The backup id; null after a dry run in a cluster that has none yet.</param>
/// <param name="Partitions">The number of partitions whose topics are uploaded.</param>
/// <param name="SkippedTopics">The topics whose configs disable uploads.</param>
/// <param name="Incomplete">The partitions with records that are not in the backup.</param>
internal sealed record BackupReceipt(
    string? Id,
    int Partitions,
    IReadOnlyList<string> SkippedTopics,
    IReadOnlyList<BackupProblem> Incomplete
);

/// <summary>A partition that is not backed up completely.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Problem">The reason.</param>
internal sealed record BackupProblem(string Topic, int Partition, string Problem);

/// <summary>A request to read one partition of a backup, and verify its checksums.</summary>
/// <param name="TopicId">The topic id, as the backup lists it.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="FromOffset">The nextOffset of the previous response; null to begin at the first offset.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record VerifyRequest(string TopicId, int Partition, Int64Text? FromOffset = null);

/// <summary>The result of reading a partition's objects for about 20 seconds.</summary>
/// <param name="Bytes">The size of the intact objects that were read.</param>
/// <param name="NextOffset">The offset at which to continue; null at the end of the partition.</param>
/// <param name="Problems">The missing and corrupt objects.</param>
internal sealed record VerifyReceipt(long Bytes, Int64Text? NextOffset, IReadOnlyList<string> Problems);

/// <summary>A request to fill an empty cluster from a backup.</summary>
/// <param name="ExcludedTopics">The topics to leave out.</param>
/// <param name="TakeOver">True to let this cluster delete the backup's objects when it no longer needs them.</param>
/// <param name="DryRun">True to only report what would be restored.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RestoreRequest(
    IReadOnlyList<string>? ExcludedTopics = null,
    bool TakeOver = false,
    bool DryRun = false
);

/// <summary>A restore that has started, or would start. Each partition is available once it has a leader.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Brokers">The number of brokers, which caps the replication factors.</param>
/// <param name="Contents">
/// The restored contents; null if the cluster had already been restored from this backup.
/// </param>
internal sealed record RestoreReceipt(bool IsApplied, int Brokers, BackupDetail? Contents);
