using System.Collections;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Producing.Transactions;

namespace RaftLog.Client.Producing;

/// <summary>
/// A produce request and its batches, while being built or in flight. Enumerates the request's partitions. Reused, with
/// its child objects, for later requests to the same broker.
/// </summary>
internal sealed class ProduceExchange : PendingCall, IEnumerable<TopicPartition>
{
    private const int BytesMax = 4 << 20;
    private static readonly Problem None = new(ErrorCode.None);

    private readonly Stack<ProduceRequest.TopicProduceData> _idleTopics = new();
    private readonly Stack<ProduceRequest.PartitionProduceData> _idlePartitions = new();
    private readonly List<long> _baseOffsets = [];
    private readonly ProduceRequest _request;
    private readonly BatchSender _sender;
    private BrokerConnection? _connection;
    private ProduceResponse? _response;
    private int _bytes;

    /// <param name="brokerQueue">The broker.</param>
    /// <param name="client">The client.</param>
    /// <param name="sender">Notified when the request completes or fails.</param>
    internal ProduceExchange(BrokerSendQueue brokerQueue, ClientCore client, BatchSender sender)
        : this(
            brokerQueue,
            client,
            sender,
            new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = RaftLogClientOptions.BrokerTimeoutMs(client.Options.RequestTimeout),
            }
        ) { }

    private ProduceExchange(BrokerSendQueue brokerQueue, ClientCore client, BatchSender sender, ProduceRequest request)
        : base(ApiKey.Produce, request)
    {
        (BrokerQueue, _sender, _request) = (brokerQueue, sender, request);
        Timeout = client.Options.RequestTimeout;
        LeaderDetector = new LeaderChangeDetector(client.Metadata, brokerQueue.Address, this);
    }

    internal BrokerSendQueue BrokerQueue { get; }

    internal List<(PartitionBatchQueue Line, ProducerBatch Batch)> Batches { get; } = [];

    internal bool IsFull => _bytes >= BytesMax;

    /// <summary>The time at which the request was sent, as a timestamp of the client's clock.</summary>
    internal long SentAt { get; private set; }

    internal bool HasResponse { get; private set; }

    /// <summary>The reason that no response arrived, if any.</summary>
    internal Problem? Failure { get; private set; }

    /// <summary>False if the broker definitely did not receive the request.</summary>
    internal bool MayHaveArrived { get; private set; } = true;

    /// <summary>The batches' transaction; null for a non-transactional producer.</summary>
    internal TransactionWork? Transaction { get; private set; }

    /// <summary>Associates the request with a transaction. Call before sending.</summary>
    internal void SetTransaction(TransactionWork transaction)
    {
        (Transaction, _request.TransactionalId, VersionMax) = (
            transaction,
            transaction.Id,
            transaction.Identity.VersionMax(Api)
        );
        transaction.BeginRequest();
    }

    /// <summary>
    /// Adds a batch that is sealed and has its sequence number. A request holds at most one batch per partition.
    /// </summary>
    internal void Add(PartitionBatchQueue queue, ProducerBatch batch)
    {
        Batches.Add((queue, batch));
        _bytes += batch.SealedBytes;
        if (!_idlePartitions.TryPop(out var partition))
            partition = new ProduceRequest.PartitionProduceData();
        (partition.Index, partition.Records) = (queue.Partition.Partition, new WireRecords(batch.Memory));
        TopicOf(queue.Partition.Topic, queue.TopicId).PartitionData.Add(partition);
    }

    /// <summary>Sends the request. The sender is notified of the result.</summary>
    internal void Send(BrokerConnection connection, long now)
    {
        (SentAt, _connection) = (now, connection);
        connection.Send(this);
    }

    internal override IContinuation OnResponse(Payload frame)
    {
        try
        {
            // Send has set _connection.
            if (!ProduceResponseReader.TryRead(frame.Memory, Version, Batches, _baseOffsets))
                _response = _connection!.Decode<ProduceResponse>(frame, Api, Version);
            HasResponse = true;
        }
        catch (Exception e)
        {
            // Catch everything: without a result, the request's partitions would stall permanently.
            Failure = BatchSender.ProblemOf(e);
        }
        finally
        {
            frame.Release();
        }

        _sender.EnqueueCompleted(this);
        return _sender;
    }

    internal override void Fail(Problem problem, bool mayHaveArrived)
    {
        (Failure, MayHaveArrived) = (problem, mayHaveArrived);
        _sender.EnqueueCompleted(this);
        _sender.Continue(mayRunUserCode: false);
    }

    /// <summary>Returns a batch's error and base offset.</summary>
    internal (Problem Problem, long BaseOffset) ResultOf(int index)
    {
        if (Failure is not null)
            return (Failure, -1);
        if (_response is null)
            return (None, _baseOffsets[index]);
        var queue = Batches[index].Line;
        var result = _response
            .Responses.Find(t => t.TopicId == Guid.Empty ? t.Name == queue.Partition.Topic : t.TopicId == queue.TopicId)
            ?.PartitionResponses.Find(p => p.Index == queue.Partition.Partition);
        if (result is null)
            return (
                new Problem(
                    ErrorCode.UnknownServerError,
                    BrokerQueue.Address.ToString(),
                    "The Produce response does not include the partition."
                ),
                -1
            );
        if (result.ErrorCode == ErrorCode.None)
            return (None, result.BaseOffset);
        var detail = result.RecordErrors.Count > 0 ? result.RecordErrors[0].BatchIndexErrorMessage : null;
        return (
            new Problem(
                Problem.ByName(result.ErrorCode),
                BrokerQueue.Address.ToString(),
                detail ?? result.ErrorMessage
            ),
            -1
        );
    }

    /// <summary>
    /// Resets the request for reuse. Call only after a response, and only if its <c>LeaderChangeDetector</c> cannot be
    /// running.
    /// </summary>
    internal void Clear()
    {
        foreach (var topic in _request.TopicData)
        {
            foreach (var partition in topic.PartitionData)
            {
                partition.Records = default;
                _idlePartitions.Push(partition);
            }

            topic.PartitionData.Clear();
            _idleTopics.Push(topic);
        }

        _request.TopicData.Clear();
        Batches.Clear();
        (_bytes, HasResponse, _response) = (0, false, null);
    }

    public IEnumerator<TopicPartition> GetEnumerator() => Batches.Select(static b => b.Line.Partition).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private ProduceRequest.TopicProduceData TopicOf(string name, Guid id)
    {
        foreach (var known in _request.TopicData)
        {
            if (known.Name == name && known.TopicId == id)
                return known;
        }

        if (!_idleTopics.TryPop(out var topic))
            topic = new ProduceRequest.TopicProduceData();
        (topic.Name, topic.TopicId) = (name, id);
        _request.TopicData.Add(topic);
        return topic;
    }
}
