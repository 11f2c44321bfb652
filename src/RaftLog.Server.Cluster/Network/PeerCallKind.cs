namespace RaftLog.Server.Cluster.Network;

/// <summary>The kinds of inter-broker RPC. The numbers are part of the wire format and are never reused.</summary>
/// <remarks>
/// A kind's request and response formats never change, because two releases interoperate during an upgrade. A new
/// format needs a new kind, and the old kind stays for as long as the previous release sends it. Brokers send the new
/// kind only once the format level guarantees that every broker supports it.
/// </remarks>
internal enum PeerCallKind : byte
{
    /// <summary>An unset value, which identifies no RPC.</summary>
    None = 0,

    /// <summary>Bootstrap: returns the seed's identity and how its cluster was formed.</summary>
    DescribeSeed = 1,

    /// <summary>Returns the metadata leader known to the receiver.</summary>
    FindController = 2,

    /// <summary>Stores the generation of the caller's data directory on the receiver.</summary>
    RememberAge = 3,

    /// <summary>Returns the registered brokers known to the receiver, with their addresses.</summary>
    ListBrokers = 4,

    /// <summary>Exchanges metadata terms, to detect a metadata recovery (ADR 0030).</summary>
    CompareMetadataHistory = 5,

    /// <summary>Returns the receiver's origin and lineage (ADR 0008).</summary>
    DescribeHistory = 6,

    /// <summary>Returns the reason that the receiver is not ready, as UTF-8; empty if it is ready.</summary>
    DescribeReadiness = 7,

    /// <summary>To the controller: register a broker.</summary>
    RegisterBroker = 16,

    /// <summary>To the controller: a broker heartbeat.</summary>
    BrokerHeartbeat = 17,

    /// <summary>To the controller: allocate a block of producer ids.</summary>
    AllocateProducerIds = 18,

    /// <summary>To the controller: auto-create topics that clients requested.</summary>
    AutoCreateTopics = 19,

    /// <summary>To the controller: create a coordinator's internal topic.</summary>
    CreateInternalTopic = 20,

    /// <summary>To the controller: a broker has applied deletions.</summary>
    ConfirmTopicDeletions = 21,

    /// <summary>To the controller: leaders report their partitions' leadership, ISR and membership.</summary>
    ReportPartitions = 22,

    /// <summary>To the controller: confirm with a quorum that its metadata is current.</summary>
    ConfirmMetadata = 23,

    /// <summary>To the controller: grant or renew the caller's restart lease.</summary>
    AcquireRestartLease = 24,

    /// <summary>To the controller: store a new schema id, given as its metadata record.</summary>
    StoreSchemaId = 25,

    /// <summary>
    /// To the controller, after it has asked for this in a registration: consent to an offline upgrade.
    /// </summary>
    ConsentToUpgrade = 26,

    /// <summary>To the controller: a forwarded Kafka request that only the controller can handle.</summary>
    ForwardRequest = 32,

    /// <summary>To a leader: transfer partition leadership to other replicas.</summary>
    TransferLeadership = 33,

    /// <summary>To a leader: return the high watermarks of partitions.</summary>
    ReadPartitionEnds = 34,

    /// <summary>Describes the receiver's replicas of the given partitions.</summary>
    DescribeReplicas = 35,

    /// <summary>To a leader: append broker-generated records.</summary>
    AppendOwnRecords = 36,

    /// <summary>To a coordinator: verify that partitions are in their transactions, or add them.</summary>
    JoinTransactions = 37,

    /// <summary>To a leader: append transaction markers.</summary>
    AppendMarkers = 38,

    /// <summary>Handles a Kafka request on behalf of an admin API caller, or a forwarded OffsetFetch.</summary>
    HandleAsClient = 39,

    /// <summary>Returns the receiver's status for the admin API.</summary>
    Report = 40,

    /// <summary>Describes the ends of the logs that an unclean election is about to choose.</summary>
    DescribeSurvivors = 41,

    /// <summary>Asks the receiver's transaction coordinators about producers and outcomes.</summary>
    ReconcileTransactions = 42,

    /// <summary>To a leader: return the log start offsets of partitions.</summary>
    ReadPartitionStarts = 43,

    /// <summary>Reads the age of groups' first unread records from a leader.</summary>
    DescribeUnread = 44,

    // 45 is retired, and must not be reused.

    /// <summary>To a leader: list or discard a partition's corrupt ranges.</summary>
    CorruptRanges = 48,

    /// <summary>Returns the receiver's free disk space and replica sizes.</summary>
    DescribeLoad = 50,

    /// <summary>Asks a share group's coordinator where the group starts in some partitions.</summary>
    FindShareStarts = 64,

    /// <summary>Describes, resets or deletes a share group's delivery state on a partition leader.</summary>
    ShareStates = 65,

    /// <summary>Appends a record batch that a broker has built, such as dead letters.</summary>
    AppendOwnBatch = 66,

    /// <summary>Asks the controller to create a dead-letter topic.</summary>
    CreateDeadLetterTopic = 67,

    /// <summary>Asks whether a share group member has locked suspect records.</summary>
    FindSuspectLocks = 68,

    /// <summary>Asks group coordinators for the topics of their share groups.</summary>
    ListShareSubscriptions = 69,

    /// <summary>Uploads a broker's partitions now, or starts a restore.</summary>
    Backup = 72,

    /// <summary>To the schema registry's leader: execute a REST request.</summary>
    SchemaRegistryRequest = 80,

    /// <summary>Reads or changes a mirror, or copies group offsets to their coordinator.</summary>
    Mirror = 88,
}
