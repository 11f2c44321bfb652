namespace RaftLog.Coordination.Metadata.Records;

/// <summary>
/// The metadata record types. The numbers appear on disk and in the peer protocol, so they must never be reused.
/// </summary>
public enum MetadataRecordType
{
    /// <summary>Not a record.</summary>
    None = 0,

    /// <summary><see cref="FormatLevelRecord"/></summary>
    FormatLevel = 1,

    /// <summary><see cref="FeatureLevelRecord"/></summary>
    FeatureLevel = 2,

    /// <summary><see cref="RegisterBrokerRecord"/></summary>
    RegisterBroker = 3,

    /// <summary><see cref="FenceBrokerRecord"/></summary>
    FenceBroker = 4,

    /// <summary><see cref="UnregisterBrokerRecord"/></summary>
    UnregisterBroker = 5,

    /// <summary><see cref="CreateTopicRecord"/></summary>
    CreateTopic = 6,

    /// <summary><see cref="AddPartitionsRecord"/></summary>
    AddPartitions = 7,

    /// <summary><see cref="DeleteTopicRecord"/></summary>
    DeleteTopic = 8,

    /// <summary><see cref="ConfirmTopicDeletionsRecord"/></summary>
    ConfirmTopicDeletions = 9,

    /// <summary><see cref="SetTopicConfigsRecord"/></summary>
    SetTopicConfigs = 10,

    /// <summary><see cref="SetBrokerConfigsRecord"/></summary>
    SetBrokerConfigs = 11,

    /// <summary><see cref="AllocateProducerIdsRecord"/></summary>
    AllocateProducerIds = 12,

    /// <summary><see cref="RetainDeletedTopicRecord"/></summary>
    RetainDeletedTopic = 13,

    /// <summary><see cref="PartitionStatesRecord"/></summary>
    PartitionStates = 14,

    /// <summary><see cref="SetTargetsRecord"/></summary>
    SetTargets = 15,

    /// <summary><see cref="ClearTargetsRecord"/></summary>
    ClearTargets = 16,

    /// <summary><see cref="MetadataVotersRecord"/></summary>
    MetadataVoters = 17,

    /// <summary><see cref="SurvivorsRecord"/></summary>
    Survivors = 18,

    /// <summary><see cref="SetScramCredentialRecord"/></summary>
    SetScramCredential = 19,

    /// <summary><see cref="DeleteScramCredentialRecord"/></summary>
    DeleteScramCredential = 20,

    /// <summary><see cref="AddAclRecord"/></summary>
    AddAccessRule = 21,

    /// <summary><see cref="DeleteAclRecord"/></summary>
    DeleteAccessRule = 22,

    /// <summary><see cref="SetQuotasRecord"/></summary>
    SetQuotas = 23,

    /// <summary><see cref="ExtendLineageRecord"/></summary>
    ExtendLineage = 40,

    /// <summary><see cref="SetGroupConfigsRecord"/></summary>
    SetGroupConfigs = 48,

    /// <summary><see cref="BackupRecord"/></summary>
    Backup = 56,

    /// <summary><see cref="BackupRevisionRecord"/></summary>
    BackupRevision = 57,

    /// <summary><see cref="SetMirrorRecord"/></summary>
    SetMirror = 64,

    /// <summary><see cref="RemoveMirrorRecord"/></summary>
    RemoveMirror = 65,

    /// <summary><see cref="SetTopicMirrorRecord"/></summary>
    SetTopicMirror = 66,

    /// <summary><see cref="BranchesRecord"/></summary>
    Branches = 72,

    /// <summary><see cref="RecoveryRecord"/></summary>
    Recovery = 73,

    /// <summary><see cref="RestartLeaseRecord"/></summary>
    RestartLease = 80,

    /// <summary><see cref="ReplacedDirectoryRecord"/></summary>
    ReplacedDirectory = 81,

    /// <summary><see cref="SchemaIdRecord"/></summary>
    SchemaId = 88,

    /// <summary><see cref="TopicRecoveryRecord"/></summary>
    TopicRecovery = 96,
}

/// <summary>One durable change of the cluster's metadata. Immutable.</summary>
public closed record MetadataRecord
{
    /// <summary>The record type.</summary>
    public abstract MetadataRecordType Type { get; }
}
