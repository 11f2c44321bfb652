using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The backups in the object store.</summary>
/// <param name="Items">One backup per cluster that has used the store, most recently written first.</param>
internal sealed record BackupList(IReadOnlyList<BackupSummary> Items);

/// <summary>The folder of one cluster in the object store.</summary>
/// <param name="Id">The backup id: the cluster id and a random part.</param>
/// <param name="Time">
/// The time in Unix milliseconds at which the cluster last uploaded its metadata; 0 if none is left.
/// </param>
/// <param name="IsOwn">True for this cluster's backup.</param>
/// <param name="IsSource">True if this cluster was restored from the backup.</param>
/// <param name="Topics">The number of topics, without the internal ones.</param>
/// <param name="NeededBy">The backups whose clusters read records from this folder. It must not be deleted.</param>
/// <param name="ContinuedIn">The backup in which the cluster went on, after a rollback or a take-over.</param>
/// <param name="TakenOverBy">The backup whose cluster has replaced this one.</param>
/// <param name="Problem">The reason that the folder cannot be read.</param>
/// <param name="PreviousId">The backup that the cluster wrote before this one.</param>
/// <param name="StartTime">The time in Unix milliseconds at which the cluster left that previous backup.</param>
internal sealed record BackupSummary(
    string Id,
    long Time,
    bool IsOwn,
    bool IsSource,
    int? Topics = null,
    IReadOnlyList<string>? NeededBy = null,
    string? ContinuedIn = null,
    string? TakenOverBy = null,
    string? Problem = null,
    string? PreviousId = null,
    long? StartTime = null
);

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
/// <param name="ReplicationFactor">The topic's highest number of replicas in the cluster that wrote the backup.</param>
/// <param name="Time">The restore point in Unix milliseconds; null if the partition was never uploaded.</param>
/// <param name="StartOffset">The first offset.</param>
/// <param name="EndOffset">The exclusive end of the records.</param>
/// <param name="PendingRecords">
/// The number of offsets that were committed at the restore point, but not uploaded.
/// </param>
/// <param name="Bytes">The size in the object store.</param>
/// <param name="Problems">Lost objects and manifests, and uploads that had stopped.</param>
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
/// <param name="VerifyChecksums">True to read every object. Otherwise, only its presence and size are checked.</param>
/// <param name="Topics">The topics; null for all.</param>
/// <param name="CheckId">The checkId of a response with running partitions, to wait for the same work again.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record BackupRequest(
    bool DryRun = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool VerifyChecksums = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] IReadOnlyList<string>? Topics = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? CheckId = null
);

/// <summary>The result of a backup.</summary>
/// <param name="Id">The backup id; null after a dry run in a cluster that has none yet.</param>
/// <param name="Partitions">The number of partitions whose topics are uploaded.</param>
/// <param name="SkippedTopics">The topics whose configs disable uploads.</param>
/// <param name="Incomplete">The partitions with records that are not in the backup.</param>
/// <param name="CheckId">Identifies the work of the running partitions.</param>
internal sealed record BackupReceipt(
    string? Id,
    int Partitions,
    IReadOnlyList<string> SkippedTopics,
    IReadOnlyList<BackupProblem> Incomplete,
    string? CheckId = null
);

/// <summary>A partition that is not backed up completely.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Problem">The reason.</param>
/// <param name="IsRunning">True if the work continues, and can succeed without help.</param>
/// <param name="Lost">The offsets whose objects are missing or corrupt, and cannot be uploaded again.</param>
internal sealed record BackupProblem(
    string Topic,
    int Partition,
    string Problem,
    bool IsRunning = false,
    IReadOnlyList<LostOffsets>? Lost = null
);

/// <summary>Consecutive offsets whose object is lost.</summary>
/// <param name="Partition">The partition index.</param>
/// <param name="First">The first offset.</param>
/// <param name="Last">The last offset.</param>
internal sealed record LostOffsets(int Partition, Int64Text First, Int64Text Last);

/// <summary>A request to give up lost objects, so that consumers pass over their offsets.</summary>
/// <param name="Offsets">The lost offsets, as a backup lists them. An object that is intact again is kept.</param>
/// <param name="DryRun">True to only check the topic.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SkipLostRequest(IReadOnlyList<LostOffsets> Offsets, bool DryRun = false);

/// <summary>A request to copy all records that the cluster reads from other backups to its own folder.</summary>
/// <param name="DryRun">True to only list those backups.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record DetachRequest(bool DryRun = false);

/// <summary>The state of the copying. Repeat the request until no source is left.</summary>
/// <param name="Sources">The backups that the cluster still depends on.</param>
/// <param name="Copying">The number of partitions that have objects left to copy.</param>
/// <param name="Incomplete">The partitions that cannot be copied or checked.</param>
internal sealed record DetachReceipt(
    IReadOnlyList<string> Sources,
    int Copying,
    IReadOnlyList<BackupProblem> Incomplete
);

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
