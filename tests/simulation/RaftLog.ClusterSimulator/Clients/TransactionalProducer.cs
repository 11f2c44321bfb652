using RaftLog.ClusterSimulator.Claims;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A transactional producer. After any failure it fences itself, as a restarted application does.</summary>
/// <remarks>In protocol v2 (KIP-890) the broker adds the partitions, and each transaction has a new epoch.</remarks>
internal sealed class TransactionalProducer(
    KafkaClient client,
    string transactionalId,
    bool usesProtocolV2,
    Ledger ledger
)
{
    private readonly Coordinator _coordinator = Coordinator.OfTransaction(transactionalId);
    private readonly Dictionary<TopicPartition, int> _sequences = [];
    private (long Id, short Epoch)? _producer;
    private int _unansweredAtInit;

    internal const int TimeoutMs = 30_000;

    private long Id => _producer!.Value.Id;

    private short Epoch => _producer!.Value.Epoch;

    /// <summary>
    /// Fences the earlier producers, and ends their transaction. Does nothing while this producer is valid.
    /// </summary>
    internal async Task InitAsync()
    {
        // Protocol v1 cannot tell a delayed request from one of the next transaction, unless the epoch has changed.
        if (_producer is not null && (usesProtocolV2 || client.UnansweredRequests == _unansweredAtInit))
            return;
        var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = TimeoutMs };
        var response = await client.CallAsync<InitProducerIdResponse>(_coordinator, request, 4);
        ledger.Expect(client, response);
        (_producer, _unansweredAtInit) = ((response.ProducerId, response.ProducerEpoch), client.UnansweredRequests);
        _sequences.Clear();
    }

    /// <summary>Runs one transaction. Returns true if its commit was acknowledged.</summary>
    internal async Task<bool> RunAsync(
        ILookup<TopicPartition, string> records,
        bool commits,
        Func<Task<bool>>? sendOffsets = null
    )
    {
        await InitAsync();
        var transaction = ledger.Transactions.Begin(transactionalId, records);
        var isIntact = true;
        foreach (var values in records)
            isIntact = isIntact && await SendAsync(values.Key, [.. values]);
        isIntact = isIntact && (sendOffsets is null || await sendOffsets());
        await client.Unblocked;
        await client.Time.DelayAsync(client.World.RandomTime(1, 300));
        if (isIntact)
        {
            transaction.Outcome = commits ? TransactionOutcome.Unknown : TransactionOutcome.Aborted;
            transaction.EndRequestedAt = client.World.Now;
            isIntact = await EndAsync(commits);
        }

        if (!isIntact)
            _producer = null;
        else if (commits)
            (transaction.Outcome, transaction.CommittedAt) = (TransactionOutcome.Committed, client.World.Now);
        client.World.Count($"transaction {transaction.Outcome}", $"{transaction}");
        return isIntact && commits;
    }

    internal async Task<bool> SendOffsetsAsync(
        GroupMember member,
        (string Id, int Generation) identity,
        IEnumerable<PartitionReader> readers
    )
    {
        var add = new AddOffsetsToTxnRequest
        {
            TransactionalId = transactionalId,
            ProducerId = Id,
            ProducerEpoch = Epoch,
            GroupId = member.Group,
        };
        if (!usesProtocolV2 && !IsAccepted(await client.CallAsync<AddOffsetsToTxnResponse>(_coordinator, add, 3)))
            return false;
        var offsets = readers.Select(static reader => new TxnOffsetCommitRequest.Partition
        {
            PartitionIndex = reader.Partition.Partition,
            CommittedOffset = reader.Position,
        });
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = transactionalId,
            ProducerId = Id,
            ProducerEpoch = Epoch,
            GroupId = member.Group,
            GenerationId = identity.Generation,
            MemberId = identity.Id,
            Topics = [new() { Name = member.Topic, Partitions = [.. offsets] }],
        };
        return IsAccepted(
            await client.CallAsync<TxnOffsetCommitResponse>(
                member.Coordinator,
                commit,
                usesProtocolV2 ? (short)5 : (short)3
            )
        );
    }

    private static bool IsAccepted(IWireMessage response) => response.Error() == ErrorCode.None;

    private async Task<bool> SendAsync(TopicPartition partition, string[] values)
    {
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = transactionalId,
            V3AndBelowProducerId = Id,
            V3AndBelowProducerEpoch = Epoch,
            V3AndBelowTopics = [new() { Name = partition.Topic, Partitions = [partition.Partition] }],
        };
        if (!usesProtocolV2 && !IsAccepted(await client.CallAsync<AddPartitionsToTxnResponse>(_coordinator, add, 3)))
            return false;
        var (sequence, sentAt) = (_sequences.GetValueOrDefault(partition), client.World.Now);
        var producer = new RecordBatchOptions
        {
            ProducerId = Id,
            ProducerEpoch = Epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        var request = Batches.Produce(client, partition, producer, values);
        request.TransactionalId = transactionalId;
        var response = await client.CallAsync<ProduceResponse>(
            partition,
            request,
            usesProtocolV2 ? (short)12 : (short)9
        );
        if (!IsAccepted(response))
            return false;
        ledger.Records.Acknowledged(partition, response.Responses[0].PartitionResponses[0].BaseOffset, values, sentAt);
        _sequences[partition] = sequence + values.Length;
        return true;
    }

    private async Task<bool> EndAsync(bool commits)
    {
        var request = new EndTxnRequest
        {
            TransactionalId = transactionalId,
            ProducerId = Id,
            ProducerEpoch = Epoch,
            Committed = commits,
        };
        var response = await client.CallAsync<EndTxnResponse>(
            _coordinator,
            request,
            usesProtocolV2 ? (short)5 : (short)3
        );
        if (usesProtocolV2 && IsAccepted(response))
        {
            _producer = (response.ProducerId, response.ProducerEpoch);
            _sequences.Clear();
        }

        return IsAccepted(response);
    }
}
