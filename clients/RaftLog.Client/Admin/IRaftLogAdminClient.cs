namespace RaftLog.Client;

/// <summary>
/// Manages topics, consumer groups, transactions, brokers, ACLs, users and quotas. Thread-safe. Available as
/// <see cref="RaftLogClient.Admin"/>.
/// </summary>
/// <remarks>
/// Cancelling a call cancels only the wait: the cluster may still apply the change. Changes propagate to brokers
/// asynchronously, so a describe call may briefly return stale data. The interface exists for mocks and decorators;
/// later releases may add members.
/// </remarks>
public interface IRaftLogAdminClient
{
    /// <summary>Lists the topics in one broker's metadata, sorted by name.</summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    IAsyncEnumerable<TopicListing> ListTopicsAsync(CancellationToken ct = default);

    /// <summary>
    /// Creates a topic and waits until it is writable. Without Describe authorization, waits only until it is created.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="ifNotExists">True to succeed without changes if the topic already exists.</param>
    /// <param name="ct">Cancels the wait; the topic may still be created.</param>
    /// <exception cref="RaftLogException">The cluster rejected the request, or the call timed out.</exception>
    Task CreateTopicAsync(NewTopic topic, bool ifNotExists = false, CancellationToken ct = default);

    /// <summary>Deletes a topic with all its records.</summary>
    /// <exception cref="RaftLogException">The topic does not exist, or the cluster rejected the request.</exception>
    Task DeleteTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Describes a topic's partitions and their replicas.</summary>
    /// <exception cref="RaftLogException">The topic does not exist.</exception>
    Task<TopicDescription> DescribeTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Describes all topics in one broker's metadata, sorted by name.</summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    IAsyncEnumerable<TopicDescription> DescribeTopicsAsync(CancellationToken ct = default);

    /// <summary>
    /// Adds partitions to a topic and waits until they are writable. Most keys then map to a different partition;
    /// existing records do not move.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="total">The new total partition count, which must exceed the current count.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The topic does not exist, or already has at least that many partitions.
    /// </exception>
    Task CreatePartitionsAsync(string topic, int total, CancellationToken ct = default);

    /// <summary>Returns all of a topic's configs, keyed by Kafka name, such as <c>cleanup.policy</c>.</summary>
    /// <exception cref="RaftLogException">The topic does not exist.</exception>
    Task<IReadOnlyDictionary<string, ConfigValue>> DescribeTopicConfigAsync(
        string topic,
        CancellationToken ct = default
    );

    /// <summary>Changes the given topic configs and leaves the others unchanged.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="changes">The new values by name. A null value reverts to the cluster default.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The topic or config does not exist, or a value is invalid. No change is applied.
    /// </exception>
    Task AlterTopicConfigAsync(
        string topic,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    );

    /// <summary>Resolves a position to an offset in each partition.</summary>
    /// <exception cref="RaftLogException">The topic does not exist, or a partition has no leader.</exception>
    Task<IReadOnlyDictionary<int, long>> ListOffsetsAsync(
        string topic,
        Position position,
        CancellationToken ct = default
    );

    /// <summary>Deletes the records before a position permanently.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="before">The first record to keep; <see cref="Position.End"/> to empty the topic.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The new log start offset of each partition.</returns>
    /// <exception cref="RaftLogException">
    /// The topic or offset does not exist, or the cleanup policy is only <c>compact</c>. The message names the failed
    /// partition; records of other partitions may have been deleted.
    /// </exception>
    Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(
        string topic,
        Position before,
        CancellationToken ct = default
    );

    /// <summary>Lists the groups of all brokers, sorted by id.</summary>
    /// <exception cref="RaftLogException">A broker does not respond.</exception>
    IAsyncEnumerable<GroupListing> ListGroupsAsync(CancellationToken ct = default);

    /// <summary>Describes a group's members and their assignments.</summary>
    /// <exception cref="RaftLogException">The group does not exist.</exception>
    Task<GroupDescription> DescribeGroupAsync(string groupId, CancellationToken ct = default);

    /// <summary>Deletes a group that has no members, with its offsets.</summary>
    /// <exception cref="RaftLogException">The group does not exist, or it has members.</exception>
    Task DeleteGroupAsync(string groupId, CancellationToken ct = default);

    /// <summary>Returns a group's effective configs by name. The group need not exist.</summary>
    Task<IReadOnlyDictionary<string, ConfigValue>> DescribeGroupConfigAsync(
        string groupId,
        CancellationToken ct = default
    );

    /// <summary>
    /// Sets group configs, such as <c>share.delivery.count.limit</c>. A null value restores the default.
    /// </summary>
    /// <exception cref="RaftLogException">A name or a value is invalid. Nothing was changed.</exception>
    Task AlterGroupConfigAsync(
        string groupId,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    );

    /// <summary>Returns a share group's progress in the partitions where it has started.</summary>
    Task<IReadOnlyDictionary<TopicPartition, ShareOffset>> ListShareOffsetsAsync(
        string groupId,
        CancellationToken ct = default
    );

    /// <summary>
    /// Makes a share group start over at these offsets, and forget their delivery counts. Creates the group if needed.
    /// </summary>
    /// <exception cref="RaftLogException">The group has members, or a partition does not exist.</exception>
    Task AlterShareOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    );

    /// <summary>Deletes a share group's progress in a topic.</summary>
    /// <exception cref="RaftLogException">The group has members, or no offsets in the topic.</exception>
    Task DeleteShareOffsetsAsync(string groupId, string topic, CancellationToken ct = default);

    /// <summary>
    /// Removes members from a group, so that it rebalances without waiting for a session timeout. A member that is
    /// still running rejoins.
    /// </summary>
    /// <param name="groupId">The group.</param>
    /// <param name="members">
    /// The members, identified by <see cref="GroupMember.InstanceId"/> if set, otherwise by
    /// <see cref="GroupMember.MemberId"/>.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// A member is not in the group. Other members may have been removed.
    /// </exception>
    Task RemoveGroupMembersAsync(
        string groupId,
        IReadOnlyCollection<GroupMember> members,
        CancellationToken ct = default
    );

    /// <summary>Returns a group's committed offsets. Each is the offset of the next record to consume.</summary>
    /// <exception cref="RaftLogException">The group coordinator does not respond.</exception>
    Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(
        string groupId,
        CancellationToken ct = default
    );

    /// <summary>Resets the offsets of a group that has no members. Creates the group if it does not exist.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="offsets">The next offset to consume in each partition. Other partitions are unchanged.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The group has members, or a partition does not exist. Other offsets may have changed.
    /// </exception>
    Task AlterGroupOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    );

    /// <summary>
    /// Deletes a group's committed offsets for the given partitions. No member may be subscribed to their topics.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// The group does not exist or is subscribed to one of the topics. Other offsets may have been deleted.
    /// </exception>
    Task DeleteGroupOffsetsAsync(
        string groupId,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken ct = default
    );

    /// <summary>Lists the transactional ids of all brokers, each with the state of its last transaction.</summary>
    /// <exception cref="RaftLogException">A broker does not respond.</exception>
    IAsyncEnumerable<TransactionListing> ListTransactionsAsync(CancellationToken ct = default);

    /// <summary>Describes the state and partitions of a transactional id's latest transaction.</summary>
    /// <exception cref="RaftLogException">The transactional id does not exist.</exception>
    Task<TransactionDescription> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default);

    /// <summary>
    /// Returns the producer state of each partition of a topic, including open transactions that block
    /// <c>read_committed</c> consumers.
    /// </summary>
    /// <exception cref="RaftLogException">The topic does not exist, or a partition has no leader.</exception>
    Task<IReadOnlyDictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(
        string topic,
        CancellationToken ct = default
    );

    /// <summary>
    /// Aborts a transactional id's open transaction in all partitions and fences its producer, which can then no longer
    /// write.
    /// </summary>
    /// <exception cref="RaftLogException">The transactional id does not exist.</exception>
    Task FenceProducerAsync(string transactionalId, CancellationToken ct = default);

    /// <summary>
    /// Aborts a hanging transaction in one partition: a transaction that no coordinator tracks (KIP-664). For an
    /// ongoing transaction call <see cref="FenceProducerAsync"/> instead, because its other partitions could still
    /// commit without this partition's records.
    /// </summary>
    /// <param name="partition">The partition with the hanging transaction.</param>
    /// <param name="producer">The transaction's producer, from <see cref="DescribeProducersAsync"/>.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The partition does not exist, or the producer description is stale.
    /// </exception>
    Task AbortTransactionAsync(TopicPartition partition, ProducerDescription producer, CancellationToken ct = default);

    /// <summary>Describes the cluster and its brokers.</summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    Task<ClusterDescription> DescribeClusterAsync(CancellationToken ct = default);

    /// <summary>Returns all of a broker's configs, keyed by Kafka name, such as <c>log.retention.ms</c>.</summary>
    /// <exception cref="RaftLogException">The broker does not exist or does not respond.</exception>
    Task<IReadOnlyDictionary<string, ConfigValue>> DescribeBrokerConfigAsync(
        int broker,
        CancellationToken ct = default
    );

    /// <summary>Changes the given dynamic broker configs and leaves the others unchanged.</summary>
    /// <param name="broker">The broker id; null to change the cluster-wide defaults.</param>
    /// <param name="changes">The new values by Kafka name. A null value removes the override.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The broker or config does not exist, or a value is invalid. No change is applied.
    /// </exception>
    Task AlterBrokerConfigAsync(
        int? broker,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    );

    /// <summary>Describes a broker's log directories, with replica sizes and free space.</summary>
    /// <exception cref="RaftLogException">The broker does not exist or does not respond.</exception>
    Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(int broker, CancellationToken ct = default);

    /// <summary>Lists the APIs that a broker supports, sorted by API key.</summary>
    /// <exception cref="RaftLogException">The broker does not exist or does not respond.</exception>
    Task<IReadOnlyList<ApiDescription>> DescribeApisAsync(int broker, CancellationToken ct = default);

    /// <summary>
    /// Unregisters a broker that is permanently gone. First reassign its replicas and remove it from the metadata
    /// voters.
    /// </summary>
    /// <exception cref="RaftLogException">The broker does not exist.</exception>
    Task UnregisterBrokerAsync(int broker, CancellationToken ct = default);

    /// <summary>Describes the metadata quorum: its leader, its voters and each member's replication progress.</summary>
    /// <exception cref="RaftLogException">The metadata quorum has no leader.</exception>
    Task<QuorumDescription> DescribeQuorumAsync(CancellationToken ct = default);

    /// <summary>Promotes one of the <see cref="QuorumDescription.Observers"/> to a metadata voter.</summary>
    /// <exception cref="RaftLogException">
    /// The node is already a voter or is unknown, or the quorum is static.
    /// </exception>
    Task AddVoterAsync(NewVoter voter, CancellationToken ct = default);

    /// <summary>Removes a node from the metadata quorum's <see cref="QuorumDescription.Voters"/>.</summary>
    /// <param name="voter">The voter's node id.</param>
    /// <param name="directoryId">The voter's <see cref="QuorumMember.DirectoryId"/>.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The node is not a voter or is the only voter, or the quorum is static.
    /// </exception>
    Task RemoveVoterAsync(int voter, Guid directoryId, CancellationToken ct = default);

    /// <summary>
    /// Returns the cluster's features as reported by one broker, keyed by name, such as <c>group.version</c>.
    /// </summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    Task<IReadOnlyDictionary<string, FeatureDescription>> DescribeFeaturesAsync(CancellationToken ct = default);

    /// <summary>
    /// Upgrades feature levels. Brokers that do not support the new levels can no longer join the cluster.
    /// </summary>
    /// <param name="levels">The new levels by name.</param>
    /// <param name="validateOnly">True to validate the upgrade without applying it.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// A level is below the finalized level, or a broker does not support it.
    /// </exception>
    Task UpgradeFeaturesAsync(
        IReadOnlyDictionary<string, short> levels,
        bool validateOnly = false,
        CancellationToken ct = default
    );

    /// <summary>Lists the partition reassignments in progress.</summary>
    /// <exception cref="RaftLogException">The metadata quorum has no leader.</exception>
    Task<IReadOnlyDictionary<TopicPartition, Reassignment>> ListReassignmentsAsync(CancellationToken ct = default);

    /// <summary>
    /// Starts partition reassignments. Each is complete when <see cref="ListReassignmentsAsync"/> no longer lists it.
    /// The partitions remain available.
    /// </summary>
    /// <param name="replicas">The target brokers of each partition, with the preferred leader first.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// A partition or broker does not exist. The message names the partition; other reassignments may have started.
    /// </exception>
    Task ReassignPartitionsAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas,
        CancellationToken ct = default
    );

    /// <summary>Cancels partition reassignments. The partitions keep their original replicas.</summary>
    /// <exception cref="RaftLogException">
    /// A partition is not being reassigned. The message names it; other reassignments may have been cancelled.
    /// </exception>
    Task CancelReassignmentsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default);

    /// <summary>
    /// Elects each partition's preferred (first) replica as leader, waiting for it to catch up if necessary. No records
    /// are lost.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// A partition does not exist, or its preferred replica is unavailable. The message names the partition; other
    /// leaders may have changed.
    /// </exception>
    Task ElectPreferredLeadersAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default);

    /// <summary>Lists ACLs, sorted by principal and resource.</summary>
    /// <param name="filter">The filter; null for all ACLs.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">The brokers have no authorizer.</exception>
    IAsyncEnumerable<AclRule> ListAclsAsync(AclFilter? filter = null, CancellationToken ct = default);

    /// <summary>Creates ACLs. ACLs that already exist are unchanged.</summary>
    /// <exception cref="RaftLogException">
    /// The brokers have no authorizer, or an ACL is invalid. Other ACLs may have been created.
    /// </exception>
    Task CreateAclsAsync(IReadOnlyCollection<AclRule> rules, CancellationToken ct = default);

    /// <summary>
    /// Deletes all ACLs, if any, that match one of the filters. Use <see cref="ListAclsAsync"/> to preview the matches.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// The brokers have no authorizer, or a filter is invalid. Other filters may have been applied.
    /// </exception>
    Task DeleteAclsAsync(IReadOnlyCollection<AclFilter> filters, CancellationToken ct = default);

    /// <summary>Lists the users that have SCRAM credentials, sorted by name.</summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    IAsyncEnumerable<UserListing> ListUsersAsync(CancellationToken ct = default);

    /// <summary>Sets a user's password for one mechanism. Creates the user if necessary.</summary>
    /// <remarks>
    /// The client sends a salted hash, not the password. Use TLS, because an eavesdropper could authenticate with the
    /// hash.
    /// </remarks>
    /// <param name="user">The user name.</param>
    /// <param name="password">The password.</param>
    /// <param name="mechanism">
    /// SCRAM-SHA-256 or SCRAM-SHA-512. The password for the other mechanism is unchanged.
    /// </param>
    /// <param name="iterations">The hash iteration count, from 4,096 to 16,384; null for the client's default.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">The cluster rejected the request.</exception>
    Task SetUserPasswordAsync(
        string user,
        string password,
        SaslMechanism mechanism = SaslMechanism.ScramSha512,
        int? iterations = null,
        CancellationToken ct = default
    );

    /// <summary>
    /// Deletes a user's password for one mechanism. Deleting the last password deletes the user, but not the user's
    /// ACLs and quotas.
    /// </summary>
    /// <exception cref="RaftLogException">The password does not exist.</exception>
    Task DeleteUserPasswordAsync(string user, SaslMechanism mechanism, CancellationToken ct = default);

    /// <summary>Lists all quotas: client id quotas first, then user quotas, then IP address quotas.</summary>
    /// <exception cref="RaftLogException">No broker responds.</exception>
    IAsyncEnumerable<QuotaListing> ListQuotasAsync(CancellationToken ct = default);

    /// <summary>Changes the given quotas of an entity and leaves the others unchanged.</summary>
    /// <param name="entity">The entity that the quotas apply to.</param>
    /// <param name="changes">
    /// The new limits by Kafka name, such as <c>producer_byte_rate</c>. A null value removes the quota.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">The entity, a quota name or a limit is invalid.</exception>
    Task AlterQuotasAsync(
        QuotaEntity entity,
        IReadOnlyDictionary<string, double?> changes,
        CancellationToken ct = default
    );
}
