using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

/// <summary>
/// A client that commits one partition's offset, directly or in transactions of any protocol version.
/// </summary>
internal sealed class OffsetProducer(TransactionCluster cluster)
{
    private const string Group = "g";
    private const string Topic = "orders";
    private const string Id = "tx";

    internal ProducerIdentity Identity { get; private set; }

    /// <summary>The API version of transaction requests; 5 is protocol v2.</summary>
    internal short Version { get; set; } = 3;

    /// <summary>Creates the topic and <c>__consumer_offsets</c>.</summary>
    internal static async Task<OffsetProducer> StartAsync(TransactionCluster cluster)
    {
        await cluster.CreateAsync(Topic, 1);
        await cluster.RoundTripAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = Group }, 3);
        return new OffsetProducer(cluster);
    }

    internal static TxnOffsetCommitRequest Request(
        string id,
        ProducerIdentity producer,
        string group,
        string topic,
        long position
    ) =>
        new()
        {
            TransactionalId = id,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [new() { CommittedOffset = position }] }],
        };

    internal async Task InitAsync() => Identity = (await RawProducer.StartAsync(cluster, isV2: false, Id)).Identity;

    /// <summary>Adds an offset to the transaction as a client of this version does, and asserts success.</summary>
    internal async Task SendAsync(long position)
    {
        if (Version < 5)
            Assert.Equal(
                ErrorCode.None,
                await cluster.ErrorAsync<AddOffsetsToTxnResponse>(
                    TransactionRequests.AddOffsets(Id, Identity, Group),
                    Version
                )
            );
        Assert.Equal([ErrorCode.None], await TrySendAsync(position));
    }

    /// <summary>Sends only TxnOffsetCommit, and returns each partition's error code.</summary>
    internal async Task<List<ErrorCode>> TrySendAsync(long position, Action<TxnOffsetCommitRequest>? alter = null)
    {
        var request = Request(Id, Identity, Group, Topic, position);
        alter?.Invoke(request);
        var response = await cluster.RoundTripAsync<TxnOffsetCommitResponse>(request, Version, static response =>
            !response.Topics[^1].Partitions[0].ErrorCode.IsRetriable()
        );
        return [.. response.Topics.SelectMany(static topic => topic.Partitions, static (_, row) => row.ErrorCode)];
    }

    internal async Task EndAsync(bool commits)
    {
        var response = await cluster.RoundTripAsync<EndTxnResponse>(
            TransactionRequests.End(Id, Identity, commits),
            Version
        );
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        if (Version >= 5)
            Identity = new(response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>Commits outside a transaction, as the given number of 4 kB records, and asserts success.</summary>
    internal async Task CommitAsync(long position, string group = Group, int records = 1)
    {
        var row = new OffsetCommitRequest.Partition
        {
            CommittedOffset = position,
            CommittedMetadata = new string('m', 4000),
        };
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = Topic, Partitions = [.. Enumerable.Repeat(row, records)] }],
        };
        Assert.Equal(ErrorCode.None, await cluster.ErrorAsync<OffsetCommitResponse>(request, 8));
    }

    /// <summary>The committed offset, once no transaction has one pending.</summary>
    internal async Task<long> StablePositionAsync(string group = Group) =>
        (await FetchAsync(group, isFinal: null)).CommittedOffset;

    internal async Task<bool> IsUnstableAsync() =>
        (await FetchAsync(Group, static response => response.ErrorCode == ErrorCode.None)).ErrorCode
        == ErrorCode.UnstableOffsetCommit;

    private async Task<OffsetFetchResponse.Partition> FetchAsync(string group, Func<OffsetFetchResponse, bool>? isFinal)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = group,
            RequireStable = true,
            Topics = [new() { Name = Topic, PartitionIndexes = [0] }],
        };
        return (await cluster.RoundTripAsync(request, 7, isFinal)).Topics[0].Partitions[0];
    }
}
