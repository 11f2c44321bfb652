using System.Runtime.CompilerServices;
using RaftLog.Client.Admin;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <inheritdoc cref="IRaftLogAdminClient"/>
public sealed class AdminClient : IRaftLogAdminClient
{
    private readonly GroupAdmin _groups;
    private readonly TransactionAdmin _transactions;
    private readonly PlacementAdmin _placement;
    private readonly AclAdmin _acls;
    private readonly UserAdmin _users;

    internal AdminClient(ClientCore client)
    {
        var calls = new AdminCalls(client);
        (Client, Topics, _groups) = (client, new TopicAdmin(client, calls), new GroupAdmin(client, calls));
        _transactions = new TransactionAdmin(client, calls);
        Shares = new ShareAdmin(client, calls);
        (Configs, Cluster, _placement) = (new ConfigAdmin(calls), new ClusterAdmin(calls), new PlacementAdmin(calls));
        (_acls, _users, Quotas) = (new AclAdmin(calls), new UserAdmin(calls), new QuotaAdmin(calls));
    }

    /// <summary>For the CLI's RaftLog-specific requests.</summary>
    internal ClientCore Client { get; }

    /// <summary>Has operations that only the CLI uses, like <see cref="Configs"/> and <see cref="Topics"/>.</summary>
    internal ShareAdmin Shares { get; }

    internal ClusterAdmin Cluster { get; }

    internal ConfigAdmin Configs { get; }

    internal TopicAdmin Topics { get; }

    internal QuotaAdmin Quotas { get; }

    /// <inheritdoc/>
    public async IAsyncEnumerable<TopicListing> ListTopicsAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var topic in await Topics.ListAsync(ct).ConfigureAwait(false))
            yield return topic;
    }

    /// <inheritdoc/>
    public Task CreateTopicAsync(NewTopic topic, bool ifNotExists = false, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return Topics.CreateAsync(topic, ifNotExists, ct);
    }

    /// <inheritdoc/>
    public Task DeleteTopicAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return Topics.DeleteAsync(topic, ct);
    }

    /// <inheritdoc/>
    public Task<TopicDescription> DescribeTopicAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return Topics.DescribeAsync(topic, ct);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<TopicDescription> DescribeTopicsAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        foreach (var topic in await Topics.DescribeAllAsync(ct).ConfigureAwait(false))
            yield return topic;
    }

    /// <inheritdoc/>
    public Task CreatePartitionsAsync(string topic, int total, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(total, 1);
        return Topics.AddPartitionsAsync(topic, total, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, ConfigValue>> DescribeTopicConfigAsync(
        string topic,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return await Configs.DescribeTopicAsync(topic, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task AlterTopicConfigAsync(
        string topic,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(changes);
        return Configs.AlterTopicAsync(topic, changes, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<int, long>> ListOffsetsAsync(
        string topic,
        Position position,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(position);
        return await OffsetLookup.FindAsync(Client, topic, position, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(
        string topic,
        Position before,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(before);
        return await Topics.DeleteRecordsAsync(topic, before, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<GroupListing> ListGroupsAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var group in await _groups.ListAsync(ct).ConfigureAwait(false))
            yield return group;
    }

    /// <inheritdoc/>
    public Task<GroupDescription> DescribeGroupAsync(string groupId, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(groupId);
        return _groups.DescribeAsync(groupId, ct);
    }

    /// <inheritdoc/>
    public Task DeleteGroupAsync(string groupId, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(groupId);
        return _groups.DeleteAsync(groupId, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, ConfigValue>> DescribeGroupConfigAsync(
        string groupId,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        return await Configs.DescribeGroupAsync(groupId, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task AlterGroupConfigAsync(
        string groupId,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(changes);
        return Configs.AlterGroupAsync(groupId, changes, ct);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<TopicPartition, ShareOffset>> ListShareOffsetsAsync(
        string groupId,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        return Shares.ListOffsetsAsync(groupId, ct);
    }

    /// <inheritdoc/>
    public Task AlterShareOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(offsets);
        ArgumentOutOfRangeException.ThrowIfNegative(offsets.Values.DefaultIfEmpty().Min(), nameof(offsets));
        return Shares.AlterOffsetsAsync(groupId, offsets, ct);
    }

    /// <inheritdoc/>
    public Task DeleteShareOffsetsAsync(string groupId, string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return Shares.DeleteOffsetsAsync(groupId, topic, ct);
    }

    /// <inheritdoc/>
    public Task RemoveGroupMembersAsync(
        string groupId,
        IReadOnlyCollection<GroupMember> members,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(members);
        return members.Count == 0 ? Task.CompletedTask : _groups.RemoveMembersAsync(groupId, members, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(
        string groupId,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(groupId);
        return await _groups.ListOffsetsAsync(groupId, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task AlterGroupOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(groupId);
        ArgumentNullException.ThrowIfNull(offsets);
        foreach (var offset in offsets.Values)
            ArgumentOutOfRangeException.ThrowIfNegative(offset, nameof(offsets));
        return _groups.AlterOffsetsAsync(groupId, offsets, ct);
    }

    /// <inheritdoc/>
    public Task DeleteGroupOffsetsAsync(
        string groupId,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(partitions);
        return _groups.DeleteOffsetsAsync(groupId, partitions, ct);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<TransactionListing> ListTransactionsAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        foreach (var transaction in await _transactions.ListAsync(ct).ConfigureAwait(false))
            yield return transaction;
    }

    /// <inheritdoc/>
    public Task<TransactionDescription> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(transactionalId);
        return _transactions.DescribeAsync(transactionalId, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(
        string topic,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return await _transactions.DescribeProducersAsync(topic, ct).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task FenceProducerAsync(string transactionalId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(transactionalId);
        return _transactions.FenceAsync(transactionalId, ct);
    }

    /// <inheritdoc/>
    public Task AbortTransactionAsync(
        TopicPartition partition,
        ProducerDescription producer,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(partition.Topic, nameof(partition));
        ArgumentOutOfRangeException.ThrowIfNegative(partition.Partition, nameof(partition));
        ArgumentNullException.ThrowIfNull(producer);
        return _transactions.AbortAsync(partition, producer, ct);
    }

    /// <inheritdoc/>
    public Task<ClusterDescription> DescribeClusterAsync(CancellationToken ct = default) => Cluster.DescribeAsync(ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, ConfigValue>> DescribeBrokerConfigAsync(
        int broker,
        CancellationToken ct = default
    ) => await Configs.DescribeBrokerAsync(broker, ct).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task AlterBrokerConfigAsync(
        int? broker,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(changes);
        return Configs.AlterBrokerAsync(broker, changes, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(
        int broker,
        CancellationToken ct = default
    ) => await Cluster.DescribeLogDirsAsync(broker, partitions: null, ct).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ApiDescription>> DescribeApisAsync(int broker, CancellationToken ct = default) =>
        await Cluster.DescribeApisAsync(broker, ct).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task UnregisterBrokerAsync(int broker, CancellationToken ct = default) =>
        Cluster.UnregisterAsync(broker, ct);

    /// <inheritdoc/>
    public Task<QuorumDescription> DescribeQuorumAsync(CancellationToken ct = default) =>
        Cluster.DescribeQuorumAsync(ct);

    /// <inheritdoc/>
    public Task AddVoterAsync(NewVoter voter, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(voter);
        return Cluster.AddVoterAsync(voter, ct);
    }

    /// <inheritdoc/>
    public Task RemoveVoterAsync(int voter, Guid directoryId, CancellationToken ct = default) =>
        Cluster.RemoveVoterAsync(voter, directoryId, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, FeatureDescription>> DescribeFeaturesAsync(
        CancellationToken ct = default
    ) => await Cluster.DescribeFeaturesAsync(ct).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task UpgradeFeaturesAsync(
        IReadOnlyDictionary<string, short> levels,
        bool validateOnly = false,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(levels);
        return levels.Count == 0 ? Task.CompletedTask : Cluster.UpgradeFeaturesAsync(levels, validateOnly, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<TopicPartition, Reassignment>> ListReassignmentsAsync(
        CancellationToken ct = default
    ) => await _placement.ListAsync(ct).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task ReassignPartitionsAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(replicas);
        return ReassignPartitionsAsync(replicas, static _ => null, ct);
    }

    /// <summary>Also chooses the brokers of the witnesses; null lets the controller choose.</summary>
    internal Task ReassignPartitionsAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas,
        Func<TopicPartition, int?> witnessOf,
        CancellationToken ct
    ) => replicas.Count == 0 ? Task.CompletedTask : _placement.ReassignAsync(replicas, witnessOf, ct);

    /// <inheritdoc/>
    public Task CancelReassignmentsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        return partitions.Count == 0 ? Task.CompletedTask : _placement.CancelAsync(partitions, ct);
    }

    /// <inheritdoc/>
    public Task ElectPreferredLeadersAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(partitions);
        return partitions.Count == 0 ? Task.CompletedTask : _placement.ElectPreferredAsync(partitions, ct);
    }

    /// <inheritdoc cref="PlacementAdmin.ElectAsync"/>
    internal Task<List<ElectionOutcome>> ElectLeadersAsync(
        IEnumerable<TopicPartition>? partitions,
        ElectionOptions options,
        CancellationToken ct
    ) => _placement.ElectAsync(partitions, options, ct);

    /// <inheritdoc/>
    public async IAsyncEnumerable<AclRule> ListAclsAsync(
        AclFilter? filter = null,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        foreach (var rule in await _acls.ListAsync(filter ?? new AclFilter(), ct).ConfigureAwait(false))
            yield return rule;
    }

    /// <inheritdoc/>
    public Task CreateAclsAsync(IReadOnlyCollection<AclRule> rules, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return rules.Count == 0 ? Task.CompletedTask : _acls.CreateAsync(rules, ct);
    }

    /// <inheritdoc/>
    public Task DeleteAclsAsync(IReadOnlyCollection<AclFilter> filters, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(filters);
        return filters.Count == 0 ? Task.CompletedTask : _acls.DeleteAsync(filters, ct);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<UserListing> ListUsersAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var user in await _users.ListAsync(ct).ConfigureAwait(false))
            yield return user;
    }

    /// <inheritdoc/>
    public Task SetUserPasswordAsync(
        string user,
        string password,
        SaslMechanism mechanism = SaslMechanism.ScramSha512,
        int? iterations = null,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentException.ThrowIfNullOrEmpty(password);
        return _users.SetPasswordAsync(user, password, mechanism, iterations, ct);
    }

    /// <inheritdoc/>
    public Task DeleteUserPasswordAsync(string user, SaslMechanism mechanism, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        return _users.DeletePasswordAsync(user, mechanism, ct);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<QuotaListing> ListQuotasAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var quotas in await Quotas.ListAsync(ct).ConfigureAwait(false))
            yield return quotas;
    }

    /// <inheritdoc/>
    public Task AlterQuotasAsync(
        QuotaEntity entity,
        IReadOnlyDictionary<string, double?> changes,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(entity);
        ArgumentNullException.ThrowIfNull(changes);
        return Quotas.AlterAsync(entity, changes, ct);
    }
}
