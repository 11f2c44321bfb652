namespace RaftLog.Client;

/// <summary>Manages topics, consumer groups, transactions, brokers, ACLs, users and quotas. Thread-safe; found at <see cref="RaftLogClient.Admin"/>.</summary>
/// <remarks>
/// Cancelling a call ends only the wait: the cluster may still apply the change. Brokers learn of a change one after the other, so a description may
/// briefly lack it. The interface exists for mocks and decorators; later releases may add members that have default implementations.
/// </remarks>
public interface IRaftLogAdminClient
{
    /// <summary>Lists the topics by name, as one broker knows them.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    IAsyncEnumerable<TopicListing> ListTopicsAsync(CancellationToken ct = default);

    /// <summary>Creates a topic, and waits until it can be written. A user who may not describe it waits only until it is created.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="ifNotExists">True to take one that exists already as it is.</param>
    /// <param name="ct">Ends the wait; the topic may be created all the same.</param>
    /// <exception cref="RaftLogException">The cluster refuses, or did not get there in time.</exception>
    Task CreateTopicAsync(NewTopic topic, bool ifNotExists = false, CancellationToken ct = default);

    /// <summary>Deletes a topic with all its records.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or the cluster refuses.</exception>
    Task DeleteTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Says where a topic's partitions are.</summary>
    /// <exception cref="RaftLogException">There is no such topic.</exception>
    Task<TopicDescription> DescribeTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Says where the partitions of all topics are, by the topics' names, as one broker knows it.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    IAsyncEnumerable<TopicDescription> DescribeTopicsAsync(CancellationToken ct = default);

    /// <summary>
    /// Gives a topic more partitions, and waits until they can be written. Most keys belong to another partition from then on; records stay where they are.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="total">How many it is to have in all, more than it has.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such topic, or it has as many.</exception>
    Task CreatePartitionsAsync(string topic, int total, CancellationToken ct = default);

    /// <summary>Reads all of a topic's configs, by Kafka's names: <c>cleanup.policy</c>.</summary>
    /// <exception cref="RaftLogException">There is no such topic.</exception>
    Task<IReadOnlyDictionary<string, ConfigValue>> DescribeTopicConfigAsync(string topic, CancellationToken ct = default);

    /// <summary>Changes some of a topic's configs; the others stay.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="changes">The new values by name; null for the cluster's.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such topic or config, or a value is wrong. Nothing is changed then.</exception>
    Task AlterTopicConfigAsync(string topic, IReadOnlyDictionary<string, string?> changes, CancellationToken ct = default);

    /// <summary>The offset that a position has in each partition.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or a partition has no leader.</exception>
    Task<IReadOnlyDictionary<int, long>> ListOffsetsAsync(string topic, Position position, CancellationToken ct = default);

    /// <summary>Deletes the records before a position permanently.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="before">The first record that stays; <see cref="Position.End"/> to empty the topic.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <returns>The first offset of each partition.</returns>
    /// <exception cref="RaftLogException">
    /// There is no such topic or offset, or the topic is only compacted. The message names the partition; records of others may be deleted.
    /// </exception>
    Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(string topic, Position before, CancellationToken ct = default);

    /// <summary>Lists the groups of all brokers by their ids.</summary>
    /// <exception cref="RaftLogException">A broker does not answer.</exception>
    IAsyncEnumerable<GroupListing> ListGroupsAsync(CancellationToken ct = default);

    /// <summary>Says who is in a group, and what each member reads.</summary>
    /// <exception cref="RaftLogException">There is no such group.</exception>
    Task<GroupDescription> DescribeGroupAsync(string groupId, CancellationToken ct = default);

    /// <summary>Deletes a group that has no members, with its offsets.</summary>
    /// <exception cref="RaftLogException">There is no such group, or it has members.</exception>
    Task DeleteGroupAsync(string groupId, CancellationToken ct = default);

    /// <summary>Takes members out of a group, so that others get their partitions without waiting for a timeout. One that still runs joins again.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="members">Each is known by its <see cref="GroupMember.InstanceId"/>, or without one by its <see cref="GroupMember.MemberId"/>.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">One is not in the group. Others may be removed.</exception>
    Task RemoveGroupMembersAsync(string groupId, IReadOnlyCollection<GroupMember> members, CancellationToken ct = default);

    /// <summary>How far a group is: the offset of the next record in each partition where it has committed one.</summary>
    /// <exception cref="RaftLogException">The group's coordinator does not answer.</exception>
    Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(string groupId, CancellationToken ct = default);

    /// <summary>Has a group without members go on somewhere else; makes the group if there is none.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="offsets">The next record of each partition; others stay as they are.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The group has members, or there is no such partition. Others may be changed.</exception>
    Task AlterGroupOffsetsAsync(string groupId, IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken ct = default);

    /// <summary>Forgets how far a group is in some partitions, of topics that no member reads.</summary>
    /// <exception cref="RaftLogException">There is no such group, or it reads such a topic. Others may be forgotten.</exception>
    Task DeleteGroupOffsetsAsync(string groupId, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default);

    /// <summary>Lists the transactional ids of all brokers, each with the state of its last transaction.</summary>
    /// <exception cref="RaftLogException">A broker does not answer.</exception>
    IAsyncEnumerable<TransactionListing> ListTransactionsAsync(CancellationToken ct = default);

    /// <summary>Says how far the last transaction of a transactional id is, and in which partitions.</summary>
    /// <exception cref="RaftLogException">There is no such id.</exception>
    Task<TransactionDescription> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default);

    /// <summary>The producers that each partition of a topic remembers, and so whose open transaction keeps its readers waiting.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or a partition has no leader.</exception>
    Task<IReadOnlyDictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(string topic, CancellationToken ct = default);

    /// <summary>Aborts the open transaction of a transactional id, in all its partitions, and fences its producer: that one can write no more.</summary>
    /// <exception cref="RaftLogException">There is no such id.</exception>
    Task FenceProducerAsync(string transactionalId, CancellationToken ct = default);

    /// <summary>
    /// Aborts a hanging transaction in one partition: a transaction that no coordinator tracks (KIP-664). For an ongoing transaction call
    /// <see cref="FenceProducerAsync"/> instead, because its other partitions could still commit without this partition's records.
    /// </summary>
    /// <param name="partition">Where it hangs.</param>
    /// <param name="producer">Whose it is, from <see cref="DescribeProducersAsync"/>.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such partition, or the producer has gone on since.</exception>
    Task AbortTransactionAsync(TopicPartition partition, ProducerDescription producer, CancellationToken ct = default);

    /// <summary>Says which brokers the cluster has.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    Task<ClusterDescription> DescribeClusterAsync(CancellationToken ct = default);

    /// <summary>Reads all of a broker's configs, by Kafka's names: <c>log.retention.ms</c>.</summary>
    /// <exception cref="RaftLogException">There is no such broker, or it does not answer.</exception>
    Task<IReadOnlyDictionary<string, ConfigValue>> DescribeBrokerConfigAsync(int broker, CancellationToken ct = default);

    /// <summary>Changes configs that brokers take while they run, and leaves the others as they are.</summary>
    /// <param name="broker">One broker; null for the values of all that have none of their own.</param>
    /// <param name="changes">The new values by Kafka's names; null takes one back.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such broker or config, or a value is wrong. Nothing is changed then.</exception>
    Task AlterBrokerConfigAsync(int? broker, IReadOnlyDictionary<string, string?> changes, CancellationToken ct = default);

    /// <summary>Says what a broker's replicas take on its disks, and what is free there.</summary>
    /// <exception cref="RaftLogException">There is no such broker, or it does not answer.</exception>
    Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(int broker, CancellationToken ct = default);

    /// <summary>Says which requests a broker serves, by their keys.</summary>
    /// <exception cref="RaftLogException">There is no such broker, or it does not answer.</exception>
    Task<IReadOnlyList<ApiDescription>> DescribeApisAsync(int broker, CancellationToken ct = default);

    /// <summary>Unregisters a broker that is permanently gone. Reassign its replicas and remove its vote first.</summary>
    /// <exception cref="RaftLogException">There is no such broker.</exception>
    Task UnregisterBrokerAsync(int broker, CancellationToken ct = default);

    /// <summary>Says who leads the cluster's metadata, who votes on it, and how far each member is.</summary>
    /// <exception cref="RaftLogException">The metadata has no leader.</exception>
    Task<QuorumDescription> DescribeQuorumAsync(CancellationToken ct = default);

    /// <summary>Gives one of the <see cref="QuorumDescription.Observers"/> a vote on the metadata.</summary>
    /// <exception cref="RaftLogException">It has one, is not known, or the cluster's voters are fixed.</exception>
    Task AddVoterAsync(NewVoter voter, CancellationToken ct = default);

    /// <summary>Takes the vote on the metadata from one of the <see cref="QuorumDescription.Voters"/>.</summary>
    /// <param name="voter">Its number.</param>
    /// <param name="directoryId">Its <see cref="QuorumMember.DirectoryId"/>.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">It has none, is the only voter, or the cluster's voters are fixed.</exception>
    Task RemoveVoterAsync(int voter, Guid directoryId, CancellationToken ct = default);

    /// <summary>The cluster's features by name, such as <c>group.version</c>, as one broker knows them.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    Task<IReadOnlyDictionary<string, FeatureDescription>> DescribeFeaturesAsync(CancellationToken ct = default);

    /// <summary>Raises features. Brokers that cannot run the new levels cannot join the cluster from then on.</summary>
    /// <param name="levels">The new levels by name.</param>
    /// <param name="validateOnly">True to find out whether the cluster would do it, and to change nothing.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">A level is below the one in force, or a broker cannot run it.</exception>
    Task UpgradeFeaturesAsync(IReadOnlyDictionary<string, short> levels, bool validateOnly = false, CancellationToken ct = default);

    /// <summary>The partitions that are on their way to other brokers.</summary>
    /// <exception cref="RaftLogException">The metadata has no leader.</exception>
    Task<IReadOnlyDictionary<TopicPartition, Reassignment>> ListReassignmentsAsync(CancellationToken ct = default);

    /// <summary>Begins to move partitions. They are there when <see cref="ListReassignmentsAsync"/> no longer has them; clients go on meanwhile.</summary>
    /// <param name="replicas">The brokers that each is to be on, the preferred leader first.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such partition or broker. The message names the partition; others may move.</exception>
    Task ReassignPartitionsAsync(IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas, CancellationToken ct = default);

    /// <summary>Has partitions that are moving stay on the brokers that they came from.</summary>
    /// <exception cref="RaftLogException">One is not moving. The message names it; the moves of others may be cancelled.</exception>
    Task CancelReassignmentsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default);

    /// <summary>Has the first of each partition's replicas lead it, and waits for those that have to catch up for that. No record is lost.</summary>
    /// <exception cref="RaftLogException">There is no such partition, or its first replica is away. The message names it; others may have changed.</exception>
    Task ElectPreferredLeadersAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default);

    /// <summary>Lists rules by principal and resource.</summary>
    /// <param name="filter">Which; null for all.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The brokers have no authorizer.</exception>
    IAsyncEnumerable<AclRule> ListAclsAsync(AclFilter? filter = null, CancellationToken ct = default);

    /// <summary>Adds rules. Those that exist stay as they are.</summary>
    /// <exception cref="RaftLogException">The brokers have no authorizer, or a rule is wrong. Others may be added.</exception>
    Task CreateAclsAsync(IReadOnlyCollection<AclRule> rules, CancellationToken ct = default);

    /// <summary>Deletes every rule that one of the filters chooses, if there is any. <see cref="ListAclsAsync"/> shows which these are.</summary>
    /// <exception cref="RaftLogException">The brokers have no authorizer, or a filter is wrong. Rules of others may be deleted.</exception>
    Task DeleteAclsAsync(IReadOnlyCollection<AclFilter> filters, CancellationToken ct = default);

    /// <summary>Lists the users that have a password in the cluster, by name.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    IAsyncEnumerable<UserListing> ListUsersAsync(CancellationToken ct = default);

    /// <summary>Sets a user's password for one mechanism; makes the user if there is none.</summary>
    /// <remarks>The broker is sent a salted hash, not the password. Who overhears that can log in with it: use TLS.</remarks>
    /// <param name="user">The name.</param>
    /// <param name="password">The password.</param>
    /// <param name="mechanism">One of the two of SCRAM. A password for the other one stays as it is.</param>
    /// <param name="iterations">How often it is hashed, from 4,096 to 16,384; null for the client's choice.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The cluster refuses.</exception>
    Task SetUserPasswordAsync(
        string user, string password, SaslMechanism mechanism = SaslMechanism.ScramSha512, int? iterations = null, CancellationToken ct = default);

    /// <summary>Deletes a user's password for one mechanism. The user goes with the last one; rules and quotas that name it stay.</summary>
    /// <exception cref="RaftLogException">There is no such password.</exception>
    Task DeleteUserPasswordAsync(string user, SaslMechanism mechanism, CancellationToken ct = default);

    /// <summary>Lists all quotas: those of client ids, then of users, then of addresses.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    IAsyncEnumerable<QuotaListing> ListQuotasAsync(CancellationToken ct = default);

    /// <summary>Changes some of an entity's quotas; the others stay.</summary>
    /// <param name="entity">Whose.</param>
    /// <param name="changes">The new bounds by Kafka's names, such as <c>producer_byte_rate</c>; null for none.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The entity, a name or a bound is wrong.</exception>
    Task AlterQuotasAsync(QuotaEntity entity, IReadOnlyDictionary<string, double?> changes, CancellationToken ct = default);
}
