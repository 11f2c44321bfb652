using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The controller (ADR 0008, 0009): decides what a request comes to and replays what was decided. Decisions read
/// <see cref="Image"/> and change nothing; <see cref="Replay(MetadataRecord)"/> alone moves it on. Pure and deterministic: ids arrive as arguments.
/// Not thread-safe; the metadata group's pump is its only caller. Images may be handed to any thread.
/// </summary>
/// <remarks>
/// The leader replays a decision's records as soon as it appends them, so that the next decision sees them; answers and what is
/// served to clients wait for the commit. Followers replay what they append. What another leader cuts off the log is undone by a
/// <see cref="Restore"/> of the newest snapshot and a replay of what follows it.
/// </remarks>
/// <param name="lookup">The configs of this broker: where defaults of requests come from while it is the controller.</param>
public sealed class MetadataMachine(ConfigLookup lookup)
{
    /// <summary>How many producer ids a broker is given at once.</summary>
    public const int ProducerIdBlockSize = ClusterDecisions.ProducerIdBlockSize;

    /// <summary>How many partitions one request may create.</summary>
    public const int PartitionsPerRequestMax = TopicCreation.PartitionsPerRequestMax;

    /// <summary>How many partitions one report may speak of.</summary>
    public const int ReportRowsMax = PartitionReporting.RowsMax;

    /// <summary>The newest format level that this broker can run; its release's, except in tests of upgrades.</summary>
    public int FormatLevelMax { get; init; } = ClusterFeatures.FormatLevelMax;

    /// <summary>The number of replicas on a broker above which new partitions are rejected; null for no limit. Coordinators can always create their topics.</summary>
    public int? ReplicasPerBrokerMax { get; init; }

    /// <summary>The metadata with everything replayed so far.</summary>
    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    /// <summary>The only mutator: makes the next image.</summary>
    /// <exception cref="InvariantBrokenException">The record does not fit the image: this replica differs from the others and must stop.</exception>
    public void Replay(MetadataRecord record) => Image = MetadataReplay.Apply(Image, record);

    /// <summary>Replays the records of one entry: all of them, or none when one does not fit.</summary>
    /// <exception cref="InvariantBrokenException">A record does not fit the image.</exception>
    public void Replay(ImmutableArray<MetadataRecord> records) => Image = MetadataReplay.Apply(Image, records);

    /// <summary>Starts from another image; from the empty one where a log is replayed from its first entry.</summary>
    public void ResetTo(MetadataImage image) => Image = image;

    /// <summary>Writes the image. Equal states give equal bytes, however they came about.</summary>
    public void TakeSnapshot(IBufferWriter<byte> output) => TakeSnapshot(Image, output);

    /// <summary>Writes any image, such as the committed one while the machine is ahead of it.</summary>
    public static void TakeSnapshot(MetadataImage image, IBufferWriter<byte> output) =>
        MetadataRecordCodec.Write(output, MetadataSnapshot.RecordsOf(image));

    /// <summary>Replaces the image by a snapshot's; on an error the image stays what it was.</summary>
    /// <exception cref="MetadataFormatException">The bytes are damaged, or of a later release.</exception>
    /// <exception cref="InvariantBrokenException">The snapshot contradicts itself.</exception>
    public void Restore(ReadOnlyMemory<byte> snapshot) =>
        Image = MetadataReplay.Apply(MetadataImage.Empty, MetadataRecordCodec.Read(snapshot));

    /// <summary>
    /// The first records of a new cluster: format level, features, and who is to vote in the metadata group. Nothing when it has been formed.
    /// </summary>
    /// <param name="voters">The voters' numbers; null leaves them unsaid.</param>
    public Decision<MetadataResult> DecideForm(ImmutableSortedSet<int>? voters = null) => ClusterDecisions.Form(Image, voters ?? [], FormatLevelMax);

    /// <summary>
    /// Says who is to vote in the metadata group (AddRaftVoter, RemoveRaftVoter). Each must be registered; at least one must be left. Who is
    /// removed does not come back by itself. With more voters, moves begin that give internal topics more replicas.
    /// </summary>
    public Decision<MetadataResult> DecideSetMetadataVoters(ImmutableSortedSet<int> voters) => new MetadataVoting(Image, lookup).Set(voters);

    /// <summary>Gives seeds that are in use the votes they are due, as if they were added by hand. Nothing when <see cref="FindSeats"/> finds none.</summary>
    public Decision<MetadataResult> DecideSeatSeeds(ImmutableSortedSet<int> seeds)
    {
        var seats = FindSeats(Image, seeds);
        return seats.IsEmpty ? new([], MetadataResult.Done) : DecideSetMetadataVoters(Image.MetadataVoters.Union(seats));
    }

    /// <summary>The seeds that are due a vote in the metadata group: in use, and not removed from the voters by an operator.</summary>
    /// <param name="image">The metadata.</param>
    /// <param name="seeds">The numbers in <c>cluster.seeds</c>.</param>
    public static ImmutableSortedSet<int> FindSeats(MetadataImage image, ImmutableSortedSet<int> seeds) => MetadataVoting.FindSeats(image, seeds);

    /// <summary>
    /// Registers a broker, or what has changed about it. A live broker's number is refused to another data directory
    /// (DUPLICATE_BROKER_REGISTRATION); a fenced one's is given away, which makes the newcomer no voter of anything: where its predecessor
    /// had replicas, moves begin that bring it in as a learner.
    /// </summary>
    public Decision<MetadataResult> DecideRegisterBroker(BrokerImage broker) => ClusterDecisions.Register(Image, broker, FormatLevelMax);

    /// <summary>Fences a broker that has not been heard from, or takes the fence away. Leadership is not touched.</summary>
    public Decision<MetadataResult> DecideFenceBroker(NodeId node, bool fenced) => ClusterDecisions.Fence(Image, node, fenced);

    /// <summary>Removes a broker for good (UnregisterBroker, key 64).</summary>
    public Decision<MetadataResult> DecideUnregisterBroker(NodeId node) => ClusterDecisions.Unregister(Image, node, FormatLevelMax);

    /// <summary>A broker says that it has applied deletions; those nobody else is awaited for are no longer listed.</summary>
    public Decision<MetadataResult> DecideConfirmTopicDeletions(NodeId node, ImmutableArray<Guid> topicIds) =>
        ClusterDecisions.ConfirmDeletions(Image, node, topicIds);

    /// <summary>
    /// CreateTopics. One result per distinct name, in the order of the request; errors and texts are Kafka's, except that an unknown
    /// config comes with a suggestion.
    /// </summary>
    public Decision<ImmutableArray<CreateTopicResult>> DecideCreateTopics(ImmutableArray<NewTopic> topics, bool validateOnly, TopicVeto? veto = null) =>
        new TopicCreation(Image, lookup, new ReplicaLimit(Image, ReplicasPerBrokerMax), veto).Decide(topics, validateOnly);

    /// <summary>
    /// Creates topics a client asked the metadata of, with all defaults. UNKNOWN_TOPIC_OR_PARTITION for each when
    /// <c>auto.create.topics.enable</c> is false; a topic that exists by now is a success without records.
    /// </summary>
    /// <param name="topics">Names and the ids they get.</param>
    /// <param name="seedBrokers">The number of seed brokers, which bounds the replicas of coordinators' topics.</param>
    public Decision<ImmutableArray<CreateTopicResult>> DecideAutoCreateTopics(ImmutableArray<NewTopic> topics, int seedBrokers) =>
        AutoCreation.Decide(Image, lookup, topics, seedBrokers, new ReplicaLimit(Image, ReplicasPerBrokerMax));

    /// <summary>
    /// Creates a coordinator's topic when it is first needed, whatever <c>auto.create.topics.enable</c> says. INVALID_REPLICATION_FACTOR
    /// as long as fewer than min(its configured factor, seeds) brokers are registered; the coordinator's clients are told to come again.
    /// </summary>
    public Decision<CreateTopicResult> DecideCreateInternalTopic(string name, Guid id, int seedBrokers) =>
        AutoCreation.DecideInternal(Image, lookup, name, id, seedBrokers);

    /// <summary>DeleteTopics. One result per distinct entry, in the order of the request; internal topics are refused.</summary>
    public Decision<ImmutableArray<DeleteTopicResult>> DecideDeleteTopics(ImmutableArray<TopicToDelete> topics, TopicVeto? veto = null) =>
        TopicDeletion.Decide(Image, topics, lookup.BrokerSettings(Image), veto);

    /// <summary>CreatePartitions. One result per distinct topic, in the order of the request.</summary>
    public Decision<ImmutableArray<CreatePartitionsResult>> DecideCreatePartitions(
        ImmutableArray<PartitionGrowth> topics, bool validateOnly, TopicVeto? veto = null) =>
        PartitionAddition.Decide(Image, topics, validateOnly, new ReplicaLimit(Image, ReplicasPerBrokerMax), veto);

    /// <summary>
    /// What <paramref name="reporter"/> says of partitions that it leads. Rows that are late or say nothing new change nothing; a move whose
    /// target the reported configuration equals has ended. Refused as a whole, with INVALID_REQUEST, when a row contradicts itself or another
    /// broker leads in the same epoch, and with BROKER_ID_NOT_REGISTERED when nobody knows the broker.
    /// </summary>
    public Decision<MetadataResult> DecideReportPartitions(NodeId reporter, ImmutableArray<PartitionReportRow> rows) =>
        PartitionReporting.Decide(Image, reporter, rows);

    /// <summary>
    /// AlterPartitionReassignments: sets, replaces or cancels the targets that the partitions' leaders move to. One result per row, in the
    /// order of the request.
    /// </summary>
    public Decision<ImmutableArray<ReassignmentResult>> DecideReassign(
        ImmutableArray<PartitionReassignment> rows, bool allowReplicationFactorChange) =>
        new Reassignment(Image).Decide(rows, allowReplicationFactorChange);

    /// <summary>
    /// Gives partitions that an even number of brokers hold the witness that they lack (ADR 0012): those that an earlier release created, those for
    /// whose witness no broker was free, and those whose witness was on a broker that is unregistered. A few at a time; nothing when all have theirs.
    /// It also returns partitions whose voters differ from their assignment to that assignment.
    /// </summary>
    /// <param name="image">The metadata: the machine's own to decide, or the committed ones to see whether there is anything to decide.</param>
    public static Decision<MetadataResult> DecideKeepWitnesses(MetadataImage image) => new(new Reassignment(image).KeepWitnesses(), MetadataResult.Done);

    /// <summary>
    /// ElectLeaders of the type preferred: which partitions' leaders are to hand over to whom. Records nothing; the answer's transfers are for their leaders to
    /// carry out.
    /// </summary>
    /// <param name="partitions">Which partitions; null for all, of which those that need no election are left out.</param>
    /// <param name="leaderOf">Who leads a partition, when that is known better than it has been reported; null for what has been reported.</param>
    public Decision<ImmutableArray<ElectionResult>> DecideElectLeaders(
        ImmutableArray<(string Topic, int Partition)>? partitions,
        Func<RaftGroupId, (NodeId Leader, Term Epoch)>? leaderOf = null)
    {
        var image = Image;
        return new([], new LeaderElection(image, leaderOf ?? Reported).Decide(partitions));

        (NodeId Leader, Term Epoch) Reported(RaftGroupId group) => image.TryGetPartition(group, out var partition)
            ? (partition.Leader, partition.LeaderEpoch)
            : (NodeId.None, Term.None);
    }

    /// <summary>
    /// ElectLeaders of the type unclean: partitions that have no leader, and no majority to elect one, go on from the best log that is left.
    /// </summary>
    /// <param name="partitions">Which partitions; null for all, of which those that have a leader are left out.</param>
    /// <param name="survey">What the live brokers hold of them.</param>
    public Decision<ImmutableArray<ElectionResult>> DecideUncleanElection(ImmutableArray<(string Topic, int Partition)>? partitions, ReplicaSurvey survey) =>
        new UncleanElection(Image, survey).Decide(partitions);

    /// <summary>IncrementalAlterConfigs for topics and brokers (the empty broker name is the default of all).</summary>
    public Decision<ImmutableArray<AlterConfigsResult>> DecideIncrementalAlterConfigs(
        ImmutableArray<ResourceAlterations> resources, bool validateOnly) =>
        new ConfigAlterations(Image, lookup).Alter(resources, validateOnly);

    /// <summary>AlterConfigs for topics and brokers: what is not named reverts to its default.</summary>
    public Decision<ImmutableArray<AlterConfigsResult>> DecideAlterConfigs(
        ImmutableArray<ResourceReplacement> resources, bool validateOnly) =>
        new ConfigAlterations(Image, lookup).Replace(resources, validateOnly);

    /// <summary>AlterUserScramCredentials. One result per user, in the order of the request.</summary>
    public Decision<ImmutableArray<ScramAlterationResult>> DecideAlterScramCredentials(ImmutableArray<ScramAlteration> alterations) =>
        ScramAlterations.Decide(Image, alterations);

    /// <summary>CreateAcls. One result per rule, in the order of the request; a rule that is there already is a success without a record.</summary>
    public Decision<ImmutableArray<CreateRuleResult>> DecideCreateRules(ImmutableArray<AccessRule> rules) => AccessRuleChanges.Create(Image, rules);

    /// <summary>DeleteAcls. One result per filter, in the order of the request.</summary>
    public Decision<ImmutableArray<DeleteRulesResult>> DecideDeleteRules(ImmutableArray<AccessRuleFilter> filters) => AccessRuleChanges.Delete(Image, filters);

    /// <summary>AlterClientQuotas. One result per distinct entity, in the order of the request.</summary>
    public Decision<ImmutableArray<QuotaAlterationResult>> DecideAlterQuotas(ImmutableArray<QuotaAlteration> alterations, bool validateOnly) =>
        QuotaAlterations.Decide(Image, alterations, validateOnly);

    /// <summary>Gives a registered broker <see cref="ProducerIdBlockSize"/> producer ids that nobody else ever gets.</summary>
    public Decision<ProducerIdBlock> DecideAllocateProducerIds(NodeId node) => ClusterDecisions.AllocateProducerIds(Image, node);

    /// <summary>UpdateFeatures: all of them, or none.</summary>
    public Decision<ImmutableArray<FeatureUpdateResult>> DecideUpdateFeatures(
        ImmutableArray<FeatureUpdate> updates, bool validateOnly) => ClusterDecisions.UpdateFeatures(Image, updates, validateOnly);
}
