using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The controller state machine (ADR 0008, 0009). Turns requests into records and responses, and replays records.
/// Decisions only read <see cref="Image"/>; only <see cref="Replay(MetadataRecord)"/> advances it. Pure and
/// deterministic: ids are passed in. Not thread-safe; the metadata group's pump is the only caller. Images may be
/// shared with any thread.
/// </summary>
/// <remarks>
/// The leader replays a decision's records as soon as it appends them, so that the next decision sees them. Responses,
/// and the metadata served to clients, wait for the commit. Followers also replay on append. After a new leader
/// truncates the log, the state is rebuilt by a <see cref="Restore"/> of the latest snapshot and a replay of the
/// remaining entries.
/// </remarks>
/// <param name="lookup">This broker's configs, which supply request defaults while it is the controller.</param>
public sealed class MetadataMachine(ConfigLookup lookup)
{
    /// <summary>The number of producer ids allocated to a broker at a time.</summary>
    public const int ProducerIdBlockSize = ClusterDecisions.ProducerIdBlockSize;

    /// <summary>The maximum number of partitions one request may create.</summary>
    public const int PartitionsPerRequestMax = TopicCreation.PartitionsPerRequestMax;

    /// <summary>The maximum number of partitions in one report.</summary>
    public const int ReportRowsMax = PartitionReporting.RowsMax;

    /// <summary>The newest format level this broker supports. Only upgrade tests override it.</summary>
    public int FormatLevelMax { get; init; } = ClusterFeatures.FormatLevelMax;

    /// <summary>The limits for new partitions.</summary>
    public PlacementLimits Limits { get; init; } = new();

    /// <summary>The metadata with everything replayed so far.</summary>
    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    /// <summary>Applies a record, producing the next image. Decisions take effect only through replay.</summary>
    /// <exception cref="InvariantBrokenException">
    /// The record is inconsistent with the image: this replica has diverged and must stop.
    /// </exception>
    public void Replay(MetadataRecord record) => Image = MetadataReplay.Apply(Image, record);

    /// <summary>Replays the records of one entry atomically.</summary>
    /// <exception cref="InvariantBrokenException">A record is inconsistent with the image.</exception>
    public void Replay(ImmutableArray<MetadataRecord> records) => Image = MetadataReplay.Apply(Image, records);

    /// <summary>Replaces the image. Pass the empty image to replay a log from its first entry.</summary>
    public void ResetTo(MetadataImage image) => Image = image;

    /// <summary>Serializes the image. Equal states produce identical bytes, regardless of their history.</summary>
    public void TakeSnapshot(IBufferWriter<byte> output) => TakeSnapshot(Image, output);

    /// <summary>
    /// Serializes the given image. For example, the caller can pass the committed image while the state machine already
    /// contains uncommitted records.
    /// </summary>
    public static void TakeSnapshot(MetadataImage image, IBufferWriter<byte> output) =>
        MetadataRecordCodec.Write(output, MetadataSnapshot.Of(image));

    /// <summary>Restores the image from a snapshot. On error the image is unchanged.</summary>
    /// <exception cref="MetadataFormatException">
    /// The snapshot is corrupt, or was written by a later release.
    /// </exception>
    /// <exception cref="InvariantBrokenException">The snapshot is inconsistent.</exception>
    public void Restore(ReadOnlyMemory<byte> snapshot) =>
        Image = MetadataReplay.Apply(MetadataImage.Empty, MetadataRecordCodec.Read(snapshot));

    /// <summary>
    /// Returns a new cluster's bootstrap records: format level, features and metadata voters. Returns none if the
    /// cluster is already bootstrapped.
    /// </summary>
    /// <param name="voters">The voters' broker ids; null to record no voters.</param>
    public Decision<MetadataResult> DecideForm(ImmutableSortedSet<int>? voters = null) =>
        ClusterDecisions.Form(Image, voters ?? [], FormatLevelMax);

    /// <summary>
    /// Sets the metadata voters (AddRaftVoter, RemoveRaftVoter). New voters must be registered, and at least one voter
    /// must remain. A removed voter does not auto-join again. Adding voters starts reassignments that add replicas to
    /// internal topics.
    /// </summary>
    public Decision<MetadataResult> DecideSetMetadataVoters(ImmutableSortedSet<int> voters) =>
        new MetadataVoting(Image, lookup).Set(voters);

    /// <summary>
    /// Adds the seed brokers that <see cref="FindAutoJoinVoters"/> returns, if any, to the metadata voters, as if they
    /// were added manually.
    /// </summary>
    public Decision<MetadataResult> DecideAutoJoinVoters(ImmutableSortedSet<int> seeds)
    {
        var joining = FindAutoJoinVoters(Image, seeds);
        return joining.IsEmpty
            ? new([], MetadataResult.Done)
            : DecideSetMetadataVoters(Image.MetadataVoters.Union(joining));
    }

    /// <summary>
    /// Returns the seed brokers that should become metadata voters: those that are unfenced and were not removed by an
    /// operator.
    /// </summary>
    /// <param name="seeds">The broker ids in <c>cluster.seeds</c>.</param>
    public static ImmutableSortedSet<int> FindAutoJoinVoters(MetadataImage image, ImmutableSortedSet<int> seeds) =>
        MetadataVoting.FindAutoJoinVoters(image, seeds);

    /// <summary>
    /// Registers a broker or updates its registration. If the broker id is registered with a different data directory,
    /// the result depends on the registered broker. If that broker is live, the request fails with
    /// DUPLICATE_BROKER_REGISTRATION. If that broker is fenced, the new broker takes over the id. The new broker does
    /// not become a voter in its predecessor's place: reassignments add it as a learner wherever the predecessor had
    /// replicas. The predecessor cannot register again.
    /// </summary>
    public Decision<MetadataResult> DecideRegisterBroker(BrokerImage broker) =>
        ClusterDecisions.Register(Image, broker);

    /// <summary>
    /// Raises the format level, irreversibly, to the highest level that every registered broker supports.
    /// </summary>
    public Decision<MetadataResult> DecideRaiseFormatLevel() =>
        new(
            ClusterDecisions.RaiseFormatLevel(Image, Math.Min(Image.SupportedFormatLevel(), FormatLevelMax)),
            MetadataResult.Done
        );

    /// <summary>Fences a broker that has missed heartbeats, or unfences it. Does not affect leadership.</summary>
    public Decision<MetadataResult> DecideFenceBroker(NodeId node, bool fenced) =>
        ClusterDecisions.Fence(Image, node, fenced);

    /// <summary>Removes a broker permanently (UnregisterBroker, key 64).</summary>
    public Decision<MetadataResult> DecideUnregisterBroker(NodeId node) => ClusterDecisions.Unregister(Image, node);

    /// <summary>
    /// Records that a broker has applied topic deletions. A deleted topic leaves the image once all brokers have
    /// confirmed.
    /// </summary>
    public Decision<MetadataResult> DecideConfirmTopicDeletions(NodeId node, ImmutableArray<Guid> topicIds) =>
        ClusterDecisions.ConfirmDeletions(Image, node, topicIds);

    /// <summary>
    /// CreateTopics. Returns one result per distinct name, in request order. Error codes and messages are Kafka's, plus
    /// a suggestion for an unknown config.
    /// </summary>
    public Decision<ImmutableArray<CreateTopicResult>> DecideCreateTopics(
        ImmutableArray<NewTopic> topics,
        bool validateOnly,
        TopicMutationCheck? mutationCheck = null
    ) =>
        new TopicCreation(Image, lookup, new BrokerCapacity(Image, Limits), mutationCheck).Decide(topics, validateOnly);

    /// <summary>
    /// Auto-creates topics from a Metadata request, with default settings. Returns UNKNOWN_TOPIC_OR_PARTITION if
    /// <c>auto.create.topics.enable</c> is false. A topic that already exists succeeds without records.
    /// </summary>
    /// <param name="topics">The topic names and their new ids.</param>
    /// <param name="seedBrokers">The number of seed brokers, which bounds the replicas of coordinators' topics.</param>
    public Decision<ImmutableArray<CreateTopicResult>> DecideAutoCreateTopics(
        ImmutableArray<NewTopic> topics,
        int seedBrokers
    ) => AutoCreation.Decide(Image, lookup, topics, seedBrokers, new BrokerCapacity(Image, Limits));

    /// <summary>
    /// Creates a coordinator's topic on first use, regardless of <c>auto.create.topics.enable</c>. Returns
    /// INVALID_REPLICATION_FACTOR while fewer than min(configured factor, seeds) brokers are registered; the
    /// coordinator's clients then get a retriable error.
    /// </summary>
    public Decision<CreateTopicResult> DecideCreateInternalTopic(string name, Guid id, int seedBrokers) =>
        AutoCreation.DecideInternal(Image, lookup, name, id, seedBrokers);

    /// <summary>
    /// DeleteTopics. Returns one result per distinct entry, in request order. Internal topics cannot be deleted.
    /// </summary>
    public Decision<ImmutableArray<DeleteTopicResult>> DecideDeleteTopics(
        ImmutableArray<TopicToDelete> topics,
        TopicMutationCheck? mutationCheck = null
    ) => TopicDeletion.Decide(Image, topics, lookup.BrokerSettings(Image), mutationCheck);

    /// <summary>CreatePartitions. One result per distinct topic, in the order of the request.</summary>
    public Decision<ImmutableArray<CreatePartitionsResult>> DecideCreatePartitions(
        ImmutableArray<NewPartitionsSpec> topics,
        bool validateOnly,
        TopicMutationCheck? mutationCheck = null
    ) => PartitionAddition.Decide(Image, topics, validateOnly, new BrokerCapacity(Image, Limits), mutationCheck);

    /// <summary>
    /// Applies a report from <paramref name="reporter"/> on partitions that it leads. Stale or unchanged rows are
    /// ignored. A reassignment completes when the reported configuration equals its target. The whole report is
    /// rejected with INVALID_REQUEST if a row is invalid or another broker leads in the same epoch, and with
    /// BROKER_ID_NOT_REGISTERED if the broker is unknown.
    /// </summary>
    public Decision<MetadataResult> DecideReportPartitions(NodeId reporter, ImmutableArray<PartitionReportRow> rows) =>
        PartitionReporting.Decide(Image, reporter, rows);

    /// <summary>
    /// AlterPartitionReassignments: sets, replaces or cancels reassignment targets. Returns one result per row, in
    /// request order.
    /// </summary>
    public Decision<ImmutableArray<ReassignmentResult>> DecideReassign(
        ImmutableArray<PartitionReassignment> rows,
        bool allowReplicationFactorChange
    ) => new Reassignment(Image).Decide(rows, allowReplicationFactorChange);

    /// <summary>
    /// Starts the balancer's reassignments. Skips every row whose plan is outdated, so that the balancer never
    /// overrides an operator's concurrent change.
    /// </summary>
    /// <param name="planned">The image that the rows were planned from.</param>
    public Decision<ImmutableArray<ReassignmentResult>> DecideBalance(
        MetadataImage planned,
        IEnumerable<PartitionReassignment> rows
    )
    {
        if (
            planned.Brokers != Image.Brokers
            || planned.BrokerConfigs != Image.BrokerConfigs
            || planned.DefaultBrokerConfigs != Image.DefaultBrokerConfigs
        )
            return new([], []);
        var current = rows.Where(row =>
            planned.TryGetGroup(new(row.Topic, row.Partition), out var group)
            && planned.TryGetPartition(group, out var before)
            && Image.TryGetPartition(group, out var now)
            && before == now
        );
        return new Reassignment(Image).Decide([.. current], allowFactorChange: true);
    }

    /// <summary>
    /// Adds missing witnesses, in batches, to partitions with an even replication factor (ADR 0012). A witness is
    /// missing if an earlier release created the partition, no broker was available, or the witness's broker was
    /// unregistered. Also restores partitions whose voters differ from their assignment.
    /// </summary>
    /// <param name="image">
    /// Pass the state machine's image to make the decision, or the committed image to check whether a decision is
    /// needed.
    /// </param>
    public static Decision<MetadataResult> DecideReconcileWitnesses(MetadataImage image) =>
        new(new Reassignment(image).ReconcileWitnesses(), MetadataResult.Done);

    /// <summary>
    /// Preferred ElectLeaders. Writes no records; returns leadership transfers for the current leaders to execute.
    /// </summary>
    /// <param name="partitions">The partitions, or null for all that need an election.</param>
    /// <param name="leaderOf">
    /// Returns a partition's leader from a more recent source than the metadata; null to use the metadata.
    /// </param>
    public Decision<ImmutableArray<ElectionResult>> DecideElectLeaders(
        ImmutableArray<(string Topic, int Partition)>? partitions,
        Func<RaftGroupId, (NodeId Leader, Term Epoch)>? leaderOf = null
    )
    {
        var image = Image;
        return new([], new LeaderElection(image, leaderOf ?? Reported).Decide(partitions));

        (NodeId Leader, Term Epoch) Reported(RaftGroupId group) =>
            image.TryGetPartition(group, out var partition)
                ? (partition.Leader, partition.LeaderEpoch)
                : (NodeId.None, Term.None);
    }

    /// <inheritdoc cref="Reassignment.ReplaceUnregisteredSoleReplicas"/>
    public Decision<ImmutableArray<RaftGroupId>> DecideReplaceUnregisteredSoleReplicas(
        ImmutableArray<(string Topic, int Partition)> partitions
    ) => new Reassignment(Image).ReplaceUnregisteredSoleReplicas(partitions);

    /// <summary>
    /// Unclean ElectLeaders: partitions with no leader, and no majority to elect one, recover from the best surviving
    /// log.
    /// </summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="survey">The state of the replica logs on the live brokers.</param>
    /// <param name="isNamed">False if the operator asked for all partitions that need an election.</param>
    public Decision<ImmutableArray<ElectionResult>> DecideUncleanElection(
        ImmutableArray<(string Topic, int Partition)> partitions,
        ReplicaSurvey survey,
        bool isNamed = true
    ) => new UncleanElection(Image, survey, isNamed).Decide(partitions);

    /// <summary>
    /// IncrementalAlterConfigs for topics and brokers. The empty broker name means the cluster-wide default.
    /// </summary>
    public Decision<ImmutableArray<AlterConfigsResult>> DecideIncrementalAlterConfigs(
        ImmutableArray<ResourceAlterations> resources,
        bool validateOnly
    ) => new ConfigAlterations(Image, lookup).Alter(resources, validateOnly);

    /// <summary>AlterConfigs for topics and brokers. Omitted configs revert to their defaults.</summary>
    public Decision<ImmutableArray<AlterConfigsResult>> DecideAlterConfigs(
        ImmutableArray<ResourceReplacement> resources,
        bool validateOnly
    ) => new ConfigAlterations(Image, lookup).Replace(resources, validateOnly);

    /// <summary>AlterUserScramCredentials. One result per user, in the order of the request.</summary>
    public Decision<ImmutableArray<ScramAlterationResult>> DecideAlterScramCredentials(
        ImmutableArray<ScramAlteration> alterations
    ) => ScramAlterations.Decide(Image, alterations);

    /// <summary>
    /// CreateAcls. Returns one result per ACL, in request order. An ACL that already exists succeeds without a record.
    /// </summary>
    public Decision<ImmutableArray<AclCreateResult>> DecideCreateAcls(ImmutableArray<StandardAcl> acls) =>
        AclChanges.Create(Image, acls);

    /// <summary>DeleteAcls. One result per filter, in the order of the request.</summary>
    public Decision<ImmutableArray<AclDeleteResult>> DecideDeleteAcls(ImmutableArray<StandardAclFilter> filters) =>
        AclChanges.Delete(Image, filters);

    /// <summary>AlterClientQuotas. One result per distinct entity, in the order of the request.</summary>
    public Decision<ImmutableArray<QuotaAlterationResult>> DecideAlterQuotas(
        ImmutableArray<QuotaAlteration> alterations,
        bool validateOnly
    ) => QuotaAlterations.Decide(Image, alterations, validateOnly);

    /// <summary>Allocates <see cref="ProducerIdBlockSize"/> unique producer ids to a registered broker.</summary>
    /// <param name="random">A random number, which selects the cluster's first producer id.</param>
    public Decision<ProducerIdBlock> DecideAllocateProducerIds(NodeId node, ulong random) =>
        ClusterDecisions.AllocateProducerIds(Image, node, random);

    /// <summary>UpdateFeatures. The updates are applied atomically.</summary>
    public Decision<ImmutableArray<FeatureUpdateResult>> DecideUpdateFeatures(
        ImmutableArray<FeatureUpdate> updates,
        bool validateOnly
    ) => ClusterDecisions.UpdateFeatures(Image, updates, validateOnly);
}
