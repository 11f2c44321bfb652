namespace RaftLog.Server.Cluster;

/// <summary>What a broker asks another one. The numbers are on the peer wire: they are never reused.</summary>
/// <remarks>
/// What a kind's request and answer look like never changes, since brokers of two releases talk to each other during an upgrade. Another form is
/// another kind, which the old one is answered beside; it is called once the cluster's format level says that every broker answers it.
/// </remarks>
internal enum PeerCallKind : byte
{
    /// <summary>Not a call.</summary>
    None = 0,

    /// <summary>Forming: who are you, and how was the cluster formed that you know of?</summary>
    DescribeSeed = 1,

    /// <summary>Who leads the metadata group, as far as you know?</summary>
    FindController = 2,

    /// <summary>Remember how old my data directory is. Earlier releases refuse it, which costs nothing.</summary>
    RememberAge = 3,

    /// <summary>Which brokers are registered, as far as you know, and where are they? Earlier releases refuse it, and the asking one is no worse off.</summary>
    ListBrokers = 4,

    /// <summary>Exchanges metadata terms, to detect a metadata recovery (ADR 0030). Earlier releases refuse it.</summary>
    CompareMetadataHistory = 5,

    /// <summary>To the controller: a broker registers.</summary>
    RegisterBroker = 16,

    /// <summary>To the controller: a broker lives.</summary>
    BrokerHeartbeat = 17,

    /// <summary>To the controller: a broker wants producer ids to hand out.</summary>
    AllocateProducerIds = 18,

    /// <summary>To the controller: clients asked for topics that do not exist.</summary>
    AutoCreateTopics = 19,

    /// <summary>To the controller: a coordinator needs its topic.</summary>
    CreateInternalTopic = 20,

    /// <summary>To the controller: a broker has applied deletions.</summary>
    ConfirmTopicDeletions = 21,

    /// <summary>To the controller: who leads, is in sync and belongs to partitions, as their leaders see it.</summary>
    ReportPartitions = 22,

    /// <summary>
    /// To the controller: have a quorum confirm that your metadata are the latest. From <see cref="Coordination.Configs.ClusterFeatures.TransactionsLevel"/> on.
    /// </summary>
    ConfirmMetadata = 23,

    /// <summary>To the controller: a client's whole Kafka request that only the controller can answer.</summary>
    ForwardRequest = 32,

    /// <summary>To a leader: hand partitions over to other replicas.</summary>
    TransferLeadership = 33,

    /// <summary>To a leader: up to where may consumers read these partitions?</summary>
    ReadPartitionEnds = 34,

    /// <summary>What do you hold of these partitions? From <see cref="Coordination.Configs.ClusterFeatures.SurvivorsLevel"/> on.</summary>
    DescribeReplicas = 35,

    /// <summary>To a leader: append records of mine. Earlier releases refuse it, and the records wait.</summary>
    AppendOwnRecords = 36,

    /// <summary>
    /// To a coordinator: are these partitions in their transactions, or may they join? From <see cref="Coordination.Configs.ClusterFeatures.TransactionsLevel"/> on.
    /// </summary>
    JoinTransactions = 37,

    /// <summary>To a leader: end transactions in these partitions. From <see cref="Coordination.Configs.ClusterFeatures.TransactionsLevel"/> on.</summary>
    AppendMarkers = 38,

    /// <summary>Handle this Kafka request for a caller of my admin API. Earlier releases refuse it, and the caller is told so.</summary>
    HandleAsClient = 39,

    /// <summary>Report how you do, for a caller of my admin API. Earlier releases refuse it, and the answer goes without them.</summary>
    Report = 40,

    /// <summary>To a leader: list or discard a partition's corrupt ranges. Earlier releases reject it, and the admin API returns 503.</summary>
    CorruptRanges = 48,
}
