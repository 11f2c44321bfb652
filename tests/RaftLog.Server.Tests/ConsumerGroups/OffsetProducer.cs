using System.Diagnostics;
using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.Clusters;

namespace RaftLog.Server.Tests.ConsumerGroups;

/// <summary>
/// A client that commits the offset of one partition, by itself or in transactions. It asks one broker after the other until a coordinator answers.
/// </summary>
internal sealed class OffsetProducer(Func<IEnumerable<IPEndPoint>> brokers)
{
    internal const string Group = "g";
    internal const string Topic = "orders";

    private const string TransactionalId = "tx";

    private long _id;

    internal short Epoch { get; private set; }

    /// <summary>Of TxnOffsetCommit and EndTxn; 5 is protocol v2.</summary>
    internal short Version { get; set; } = 3;

    internal Task<ErrorCode> FindGroupAsync() => FindAsync(Group, keyType: 0);

    internal async Task<ErrorCode> InitAsync()
    {
        await FindAsync(TransactionalId, keyType: 1);
        var request = new InitProducerIdRequest { TransactionalId = TransactionalId, TransactionTimeoutMs = 600_000 };
        var answer = await AskAsync(request, 4, static (InitProducerIdResponse answer) => answer.ErrorCode);
        (_id, Epoch) = (answer.ProducerId, answer.ProducerEpoch);
        return answer.ErrorCode;
    }

    /// <summary>Sends an offset to the transaction as a client of its version does; succeeds.</summary>
    internal async Task SendAsync(long position)
    {
        if (Version < 5)
        {
            var add = new AddOffsetsToTxnRequest { TransactionalId = TransactionalId, ProducerId = _id, ProducerEpoch = Epoch, GroupId = Group };
            Assert.Equal(ErrorCode.None, (await AskAsync(add, Version, static (AddOffsetsToTxnResponse answer) => answer.ErrorCode)).ErrorCode);
        }

        Assert.Equal([ErrorCode.None], await TrySendAsync(position));
    }

    /// <summary>TxnOffsetCommit alone; the outcome of each partition.</summary>
    internal async Task<List<ErrorCode>> TrySendAsync(long position, Action<TxnOffsetCommitRequest>? alter = null)
    {
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = TransactionalId,
            ProducerId = _id,
            ProducerEpoch = Epoch,
            GroupId = Group,
            Topics = [new() { Name = Topic, Partitions = [new() { CommittedOffset = position }] }],
        };
        alter?.Invoke(request);
        var answer = await AskAsync(request, Version, static (TxnOffsetCommitResponse answer) => answer.Topics[^1].Partitions[0].ErrorCode);
        return [.. answer.Topics.SelectMany(static topic => topic.Partitions, static (_, row) => row.ErrorCode)];
    }

    internal async Task EndAsync(bool commits)
    {
        var request = new EndTxnRequest { TransactionalId = TransactionalId, ProducerId = _id, ProducerEpoch = Epoch, Committed = commits };
        var answer = await AskAsync(request, Version, static (EndTxnResponse answer) => answer.ErrorCode);
        Assert.Equal(ErrorCode.None, answer.ErrorCode);
        if (Version >= 5) (_id, Epoch) = (answer.ProducerId, answer.ProducerEpoch);
    }

    /// <summary>Commits without a transaction, in as many records of 4 kB as asked; succeeds.</summary>
    internal async Task CommitAsync(long position, string group = Group, int records = 1)
    {
        var row = new OffsetCommitRequest.Partition { CommittedOffset = position, CommittedMetadata = new string('m', 4000) };
        var request = new OffsetCommitRequest { GroupId = group, Topics = [new() { Name = Topic, Partitions = [.. Enumerable.Repeat(row, records)] }] };
        var answer = await AskAsync(request, 8, static (OffsetCommitResponse answer) => answer.Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.None, answer.Topics[0].Partitions[0].ErrorCode);
    }

    /// <summary>The committed offset, once no transaction has one pending.</summary>
    internal async Task<long> StablePositionAsync(string group = Group) =>
        (await FetchAsync(group, static answer => answer.Topics is [var topic] ? topic.Partitions[0].ErrorCode : answer.ErrorCode)).CommittedOffset;

    internal async Task<bool> IsUnstableAsync() => (await FetchAsync(Group, static answer => answer.ErrorCode)).ErrorCode == ErrorCode.UnstableOffsetCommit;

    /// <summary>Repeats a request as long as a client would.</summary>
    internal async Task<TResponse> AskAsync<TRequest, TResponse>(TRequest request, short version, Func<TResponse, ErrorCode> errorOf)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (true)
        {
            foreach (var broker in brokers())
            {
                using var client = await RawClient.ConnectAsync(broker);
                var answer = await client.AskAsync<TRequest, TResponse>(request, version);
                if (!errorOf(answer).IsRetriable()) return answer;
                Assert.True(clock.Elapsed < TestCluster.Patience, $"{typeof(TRequest).Name}: still {errorOf(answer)}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    private async Task<ErrorCode> FindAsync(string key, sbyte keyType) =>
        (await AskAsync(new FindCoordinatorRequest { Key = key, KeyType = keyType }, 3, static (FindCoordinatorResponse answer) => answer.ErrorCode)).ErrorCode;

    private async Task<OffsetFetchResponse.Partition> FetchAsync(string group, Func<OffsetFetchResponse, ErrorCode> errorOf)
    {
        var request = new OffsetFetchRequest { GroupId = group, RequireStable = true, Topics = [new() { Name = Topic, PartitionIndexes = [0] }] };
        return (await AskAsync(request, 7, errorOf)).Topics[0].Partitions[0];
    }
}
