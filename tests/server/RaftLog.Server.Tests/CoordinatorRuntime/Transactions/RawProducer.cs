using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>A transactional producer of either protocol, one request at a time.</summary>
internal sealed class RawProducer(TransactionCluster cluster, string id, bool isV2)
{
    private readonly Dictionary<(ProducerIdentity, string Topic), int> _sequences = [];

    internal string Id => id;

    internal ProducerIdentity Identity { get; private set; } = ProducerIdentity.None;

    internal static async Task<RawProducer> StartAsync(
        TransactionCluster cluster,
        bool isV2,
        string id = "tx",
        int timeoutMs = TransactionRequests.LongMs
    )
    {
        var producer = new RawProducer(cluster, id, isV2);
        await cluster.CoordinatorAsync();
        await producer.InitAsync(timeoutMs);
        return producer;
    }

    internal async Task InitAsync(int timeoutMs = TransactionRequests.LongMs)
    {
        var response = await cluster.RoundTripAsync<InitProducerIdResponse>(
            TransactionRequests.Init(id, Identity, timeoutMs),
            5
        );
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Identity = new(response.ProducerId, response.ProducerEpoch);
    }

    internal async Task AddAsync(string topic) =>
        Assert.Equal(
            ErrorCode.None,
            await cluster.ErrorAsync<AddPartitionsToTxnResponse>(TransactionRequests.Add(id, Identity, topic), 3)
        );

    internal async Task SendAsync(string topic, string value)
    {
        if (!isV2)
            await AddAsync(topic);
        Assert.Equal(ErrorCode.None, await TryProduceAsync(topic, value, isV2 ? (short)12 : (short)11));
    }

    internal async Task<ErrorCode> TryProduceAsync(string topic, string value, short version)
    {
        var sequence = _sequences.GetValueOrDefault((Identity, topic));
        var error = await cluster.ErrorAsync<ProduceResponse>(
            TransactionRequests.Produce(id, Identity, topic, sequence, value),
            version
        );
        if (error == ErrorCode.None)
            _sequences[(Identity, topic)] = sequence + 1;
        return error;
    }

    internal async Task EndAsync(bool commits)
    {
        var response = await cluster.RoundTripAsync<EndTxnResponse>(
            TransactionRequests.End(id, Identity, commits),
            isV2 ? (short)5 : (short)4
        );
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        if (isV2)
            Identity = new(response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>Waits until the transaction has this status, and returns its description.</summary>
    internal async Task<DescribeTransactionsResponse.TransactionStateRow> UntilAsync(TransactionStatus status)
    {
        var request = new DescribeTransactionsRequest { TransactionalIds = [id] };
        return (
            await cluster.RoundTripAsync<DescribeTransactionsResponse>(request, 0, response =>
                response.TransactionStates[0].TransactionState == $"{status}"
            )
        ).TransactionStates[0];
    }
}
