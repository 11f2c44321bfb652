using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A request to fill an empty cluster from a backup.</summary>
/// <param name="ExcludedTopics">The topics to leave out.</param>
/// <param name="TakeOver">
/// True to fence the backup's cluster, and delete its objects when no cluster needs them.
/// </param>
/// <param name="DryRun">True to only report what would be restored.</param>
/// <param name="Accept">The partitions (orders-0), topics or all partitions (*) that may be incomplete.</param>
/// <param name="KeepPositions">True to rewind no group for the sake of transactions or dead letters.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RestoreRequest(
    IReadOnlyList<string>? ExcludedTopics = null,
    bool TakeOver = false,
    bool DryRun = false,
    IReadOnlyList<string>? Accept = null,
    bool KeepPositions = false
);

/// <summary>A request to add one topic of a backup to the running cluster.</summary>
/// <param name="Topic">The topic's name in the backup.</param>
/// <param name="NewName">The name that the topic gets; null for the same.</param>
/// <param name="TopicId">Selects one of several topics that had the name.</param>
/// <param name="Before">Restores the last state before this time, in Unix milliseconds; null for the newest.</param>
/// <param name="Replace">True to delete an existing topic of the new name.</param>
/// <param name="Configs">Configs that replace those in the backup.</param>
/// <param name="Accept">The partitions (orders-0), topics or all partitions (*) that may be incomplete.</param>
/// <param name="DryRun">True to only report what would be restored.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TopicRestoreRequest(
    string Topic,
    string? NewName = null,
    string? TopicId = null,
    long? Before = null,
    bool Replace = false,
    IReadOnlyDictionary<string, string>? Configs = null,
    IReadOnlyList<string>? Accept = null,
    bool DryRun = false
);

/// <summary>A restore that has started, or would start. Each partition is available once it has a leader.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Brokers">The number of brokers, which caps the replication factors.</param>
/// <param name="Contents">
/// The restored contents; null if the cluster had already been restored from this backup.
/// </param>
/// <param name="Unaccepted">After a dry run, the partitions whose problems would reject the restore.</param>
/// <param name="KeptDefaults">The source's topic defaults that differ here, and become configs of the topics.</param>
/// <param name="Rewinds">The groups that start earlier than the backup says.</param>
/// <param name="Warnings">Further facts that the operator should know, as sentences.</param>
/// <param name="ShareGroups">
/// After the restore of one topic, the share groups that have state in it. A group's coordinator knows of that state
/// only after a member has subscribed to the topic.
/// </param>
/// <param name="KeepsOffsets">
/// True if the groups' offsets follow a restored topic. Only a cluster below format level 9 reports false.
/// </param>
internal sealed record RestoreReceipt(
    bool IsApplied,
    int Brokers,
    BackupDetail? Contents,
    IReadOnlyList<BackupProblem>? Unaccepted = null,
    IReadOnlyDictionary<string, string>? KeptDefaults = null,
    IReadOnlyList<RestoreRewind>? Rewinds = null,
    IReadOnlyList<string>? Warnings = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? ShareGroups = null,
    bool KeepsOffsets = false
);

/// <summary>A group that a restore moves back in one partition, so that it skips no record.</summary>
/// <param name="Group">The consumer group or share group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="From">The committed offset, or the share group's start offset, in the backup.</param>
/// <param name="To">That offset after the restore.</param>
/// <param name="Reason">The cause.</param>
internal sealed record RestoreRewind(
    string Group,
    string Topic,
    int Partition,
    Int64Text From,
    Int64Text To,
    string Reason
);

/// <summary>The state of the cluster's restores.</summary>
/// <param name="Waiting">The restored partitions that have not had a leader yet; those that fail come first.</param>
internal sealed record RestoreProgress(IReadOnlyList<BackupProblem> Waiting);
