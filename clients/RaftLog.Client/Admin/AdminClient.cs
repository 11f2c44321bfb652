using System.Runtime.CompilerServices;
using RaftLog.Client.Admin;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>Looks after topics, consumer groups and transactions. Thread-safe; found at <see cref="RaftLogClient.Admin"/>.</summary>
/// <remarks>A token that ends a call ends the wait: what was asked for may be done all the same.</remarks>
public sealed class AdminClient
{
    private readonly RaftLogClient _client;
    private readonly TopicAdmin _topics;
    private readonly GroupAdmin _groups;
    private readonly TransactionAdmin _transactions;

    internal AdminClient(RaftLogClient client)
    {
        var calls = new AdminCalls(client);
        (_client, _topics, _groups) = (client, new TopicAdmin(client, calls), new GroupAdmin(client, calls));
        _transactions = new TransactionAdmin(client, calls);
    }

    /// <summary>Lists the topics by name, as one broker knows them.</summary>
    /// <exception cref="RaftLogException">No broker answers.</exception>
    public async IAsyncEnumerable<TopicListing> ListTopicsAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var topic in await _topics.ListAsync(ct).ConfigureAwait(false)) yield return topic;
    }

    /// <summary>Creates a topic, and waits until it can be written.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="ifNotExists">True to take one that exists already as it is.</param>
    /// <param name="ct">Ends the wait; the topic may be created all the same.</param>
    /// <exception cref="RaftLogException">The cluster refuses, or did not get there in time.</exception>
    public Task CreateTopicAsync(NewTopic topic, bool ifNotExists = false, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return _topics.CreateAsync(topic, ifNotExists, ct);
    }

    /// <summary>Deletes a topic with all its records.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or the cluster refuses.</exception>
    public Task DeleteTopicAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return _topics.DeleteAsync(topic, ct);
    }

    /// <summary>Says where a topic's partitions are.</summary>
    /// <exception cref="RaftLogException">There is no such topic.</exception>
    public Task<TopicDescription> DescribeTopicAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return _topics.DescribeAsync(topic, ct);
    }

    /// <summary>
    /// Gives a topic more partitions, and waits until they can be written. Most keys belong to another partition from then on; records stay where they are.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="total">How many it is to have in all, more than it has.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such topic, or it has as many.</exception>
    public Task CreatePartitionsAsync(string topic, int total, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(total, 1);
        return _topics.AddPartitionsAsync(topic, total, ct);
    }

    /// <summary>Reads all of a topic's configs, by Kafka's names: <c>cleanup.policy</c>.</summary>
    /// <exception cref="RaftLogException">There is no such topic.</exception>
    public async Task<IReadOnlyDictionary<string, ConfigValue>> DescribeTopicConfigAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return await _topics.DescribeConfigAsync(topic, ct).ConfigureAwait(false);
    }

    /// <summary>Changes some of a topic's configs; the others stay.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="changes">The new values by name; null for the cluster's.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">There is no such topic or config, or a value is wrong. Nothing is changed then.</exception>
    public Task AlterTopicConfigAsync(string topic, IReadOnlyDictionary<string, string?> changes, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(changes);
        return _topics.AlterConfigAsync(topic, changes, ct);
    }

    /// <summary>The offset that a position has in each partition.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or a partition has no leader.</exception>
    public async Task<IReadOnlyDictionary<int, long>> ListOffsetsAsync(string topic, Position position, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(position);
        return await OffsetLookup.FindAsync(_client, topic, position, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes the records before a position, for good.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="before">The first record that stays; <see cref="Position.End"/> to empty the topic.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <returns>The first offset of each partition.</returns>
    /// <exception cref="RaftLogException">
    /// There is no such topic or offset, or the topic is only compacted. The message names the partition; records of others may be deleted.
    /// </exception>
    public async Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(string topic, Position before, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(before);
        return await _topics.DeleteRecordsAsync(topic, before, ct).ConfigureAwait(false);
    }

    /// <summary>Lists the groups of all brokers by their ids.</summary>
    /// <exception cref="RaftLogException">A broker does not answer.</exception>
    public async IAsyncEnumerable<GroupListing> ListGroupsAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var group in await _groups.ListAsync(ct).ConfigureAwait(false)) yield return group;
    }

    /// <summary>Says who is in a group, and what each member reads.</summary>
    /// <exception cref="RaftLogException">There is no such group.</exception>
    public Task<GroupDescription> DescribeGroupAsync(string groupId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        return _groups.DescribeAsync(groupId, ct);
    }

    /// <summary>Deletes a group that has no members, with its offsets.</summary>
    /// <exception cref="RaftLogException">There is no such group, or it has members.</exception>
    public Task DeleteGroupAsync(string groupId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        return _groups.DeleteAsync(groupId, ct);
    }

    /// <summary>How far a group is: the offset of the next record in each partition where it has committed one.</summary>
    /// <exception cref="RaftLogException">The group's coordinator does not answer.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(string groupId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        return await _groups.ListOffsetsAsync(groupId, ct).ConfigureAwait(false);
    }

    /// <summary>Has a group without members go on somewhere else; makes the group if there is none.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="offsets">The next record of each partition; others stay as they are.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The group has members, or there is no such partition. Others may be changed.</exception>
    public Task AlterGroupOffsetsAsync(string groupId, IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(offsets);
        foreach (var offset in offsets.Values) ArgumentOutOfRangeException.ThrowIfNegative(offset, nameof(offsets));
        return _groups.AlterOffsetsAsync(groupId, offsets, ct);
    }

    /// <summary>Forgets how far a group is in some partitions, of topics that no member reads.</summary>
    /// <exception cref="RaftLogException">There is no such group, or it reads such a topic. Others may be forgotten.</exception>
    public Task DeleteGroupOffsetsAsync(string groupId, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentNullException.ThrowIfNull(partitions);
        return _groups.DeleteOffsetsAsync(groupId, partitions, ct);
    }

    /// <summary>Lists the transactional ids of all brokers, each with the state of its last transaction.</summary>
    /// <exception cref="RaftLogException">A broker does not answer.</exception>
    public async IAsyncEnumerable<TransactionListing> ListTransactionsAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        foreach (var transaction in await _transactions.ListAsync(ct).ConfigureAwait(false)) yield return transaction;
    }

    /// <summary>Says how far the last transaction of a transactional id is, and in which partitions.</summary>
    /// <exception cref="RaftLogException">There is no such id.</exception>
    public Task<TransactionDescription> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(transactionalId);
        return _transactions.DescribeAsync(transactionalId, ct);
    }

    /// <summary>The producers that each partition of a topic remembers, and so whose open transaction keeps its readers waiting.</summary>
    /// <exception cref="RaftLogException">There is no such topic, or a partition has no leader.</exception>
    public async Task<IReadOnlyDictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(string topic, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return await _transactions.DescribeProducersAsync(topic, ct).ConfigureAwait(false);
    }
}
