using System.Diagnostics;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Transactions;

/// <summary>
/// Sends the requests of a transaction as soon as the protocol allows, to all leaders at once. Client libraries linger
/// and back off for 20 to 100 ms between these steps, which is longer than a transaction takes. One thread at a time.
/// </summary>
internal sealed class TransactionalProducer(string transactionalId, Topic topic, Workload workload, int recordsOfBatch)
    : IDisposable
{
    private const int TimeoutMs = 60_000;

    /// <summary>
    /// Without this backoff, twenty retrying producers would starve the marker writes they wait for of CPU.
    /// </summary>
    private const int BusyPauseMs = 1;

    private const int MovedPauseMs = 50;

    private readonly Dictionary<BrokerAddress, KafkaConnection> _connections = [];
    private readonly byte[] _value = new RecordValues(workload.RecordBytes).NewBuffer();
    private readonly RecordBatchBuilder _builder = new();
    private BrokerAddress? _coordinator;
    private long _producerId;
    private short _epoch;
    private int _sequence;

    internal long Commits { get; private set; }

    /// <summary>Has several entries if the producer exhausted the epochs of its first id.</summary>
    internal HashSet<long> ProducerIds { get; } = [];

    /// <summary>
    /// KIP-890: a produce adds its partition implicitly, and each commit bumps the epoch. Brokers detect this from the
    /// request versions.
    /// </summary>
    private bool IsSecondProtocol => workload.TransactionProtocol == 2;

    internal void Initialize()
    {
        var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = TimeoutMs };
        var response = AskCoordinator<InitProducerIdResponse>(ApiKey.InitProducerId, 4, request, static a =>
            a.ErrorCode
        );
        Become(response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>One transaction, with a batch for every partition.</summary>
    internal void Commit()
    {
        if (!IsSecondProtocol)
            AddPartitions();
        var batch = NextBatch();
        var pending = Enumerable.Range(0, topic.Partitions).ToHashSet();
        Retry(ApiKey.Produce, () => Produce(batch, pending));
        var request = new EndTxnRequest
        {
            TransactionalId = transactionalId,
            ProducerId = _producerId,
            ProducerEpoch = _epoch,
            Committed = true,
        };
        var response = AskCoordinator<EndTxnResponse>(
            ApiKey.EndTxn,
            (short)(IsSecondProtocol ? 5 : 3),
            request,
            static a => a.ErrorCode
        );
        if (IsSecondProtocol)
            Become(response.ProducerId, response.ProducerEpoch);
        else
            _sequence += recordsOfBatch;
        Commits++;
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private void Become(long producerId, short epoch)
    {
        (_producerId, _epoch) = (producerId, epoch);
        ProducerIds.Add(producerId);
    }

    private void AddPartitions()
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = transactionalId,
            V3AndBelowProducerId = _producerId,
            V3AndBelowProducerEpoch = _epoch,
            V3AndBelowTopics = [new() { Name = topic.Name, Partitions = [.. Enumerable.Range(0, topic.Partitions)] }],
        };
        AskCoordinator<AddPartitionsToTxnResponse>(ApiKey.AddPartitionsToTxn, 3, request, static a =>
            a.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
        );
    }

    private WireRecords NextBatch()
    {
        _builder.Reset(
            new RecordBatchOptions
            {
                ProducerId = _producerId,
                ProducerEpoch = _epoch,
                BaseSequence = _sequence,
                IsTransactional = true,
            }
        );
        for (var i = 0; i < recordsOfBatch; i++)
        {
            RecordValues.Number(_value, (Commits * recordsOfBatch) + i, intended: 0);
            _builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, _value);
        }

        return new WireRecords(_builder.ToArray());
    }

    /// <summary>
    /// Removes partitions that accept the batch from the pending set. Returns the error of one that rejects it.
    /// </summary>
    private ErrorCode Produce(WireRecords batch, HashSet<int> pending)
    {
        var version = (short)(IsSecondProtocol ? 12 : 10);
        var leaders = pending.ToLookup(
            partition => To(topic.Leaders[partition]),
            partition => new ProduceRequest.PartitionProduceData { Index = partition, Records = batch }
        );
        foreach (var led in leaders)
        {
            var request = new ProduceRequest
            {
                TransactionalId = transactionalId,
                Acks = -1,
                TimeoutMs = TimeoutMs,
            };
            request.TopicData.Add(new ProduceRequest.TopicProduceData { Name = topic.Name, PartitionData = [.. led] });
            led.Key.Send(ApiKey.Produce, version, request);
        }

        var error = ErrorCode.None;
        foreach (
            var row in leaders.SelectMany(led =>
                KafkaConnection
                    .Decode<ProduceResponse>(led.Key.Receive(), ApiKey.Produce, version)
                    .Responses[0]
                    .PartitionResponses
            )
        )
        {
            if (row.ErrorCode == ErrorCode.None)
                pending.Remove(row.Index);
            else
                error = row.ErrorCode;
        }

        return error;
    }

    private TResponse AskCoordinator<TResponse>(
        ApiKey api,
        short version,
        IWireMessage request,
        Func<TResponse, ErrorCode> errorOf
    )
        where TResponse : class, IWireMessage
    {
        TResponse? response = null;
        Retry(api, () =>
            (_coordinator ??= FindCoordinator()) is { } coordinator
                ? errorOf(response = To(coordinator).Call<TResponse>(api, version, request))
                : ErrorCode.CoordinatorNotAvailable
        );
        return response!; // retries end only on a successful response
    }

    private BrokerAddress? FindCoordinator()
    {
        var asked = topic.Leaders[0];
        var response = To(asked)
            .Call<FindCoordinatorResponse>(
                ApiKey.FindCoordinator,
                3,
                new FindCoordinatorRequest { Key = transactionalId, KeyType = 1 }
            );
        return response.ErrorCode == ErrorCode.None ? asked with { Host = response.Host, Port = response.Port } : null;
    }

    private void Retry(ApiKey api, Func<ErrorCode> attempt)
    {
        var began = Stopwatch.GetTimestamp();
        while (attempt() is var error and not ErrorCode.None)
        {
            if (Stopwatch.GetElapsedTime(began).TotalMilliseconds > TimeoutMs)
                throw new TimeoutException($"{api} of {transactionalId}: still {error}.");
            switch (error)
            {
                case ErrorCode.ConcurrentTransactions or ErrorCode.NotEnoughReplicas:
                    Thread.Sleep(BusyPauseMs);
                    break;
                case ErrorCode.NotCoordinator
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.CoordinatorLoadInProgress:
                    _coordinator = null;
                    Thread.Sleep(MovedPauseMs);
                    break;
                case ErrorCode.NotLeaderOrFollower or ErrorCode.LeaderNotAvailable or ErrorCode.UnknownTopicOrPartition:
                    topic.RefreshAsync().GetAwaiter().GetResult();
                    break;
                default:
                    throw new IOException($"{api} of {transactionalId}: {error}.");
            }
        }
    }

    private KafkaConnection To(BrokerAddress broker) =>
        _connections.TryGetValue(broker, out var open) ? open : _connections[broker] = KafkaConnection.Open(broker);
}
