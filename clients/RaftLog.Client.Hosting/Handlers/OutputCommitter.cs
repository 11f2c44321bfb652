using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Producing;
using RaftLog.Protocol;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Commits a handler's output and offsets in consecutive transactions. Each transaction contains the output that became
/// ready to commit during the previous transaction. An aborted transaction is retried from the
/// <see cref="OutputBuffer"/> without calling the handler again. Thread-safe.
/// </summary>
internal sealed class OutputCommitter(
    RaftLogClient client,
    ConsumerFlow flow,
    ProducerOptions<byte[], byte[]> options,
    HandlerStatus status,
    ILogger log
)
{
    /// <summary>A rebalance or leader election alone does not explain this many consecutive failures.</summary>
    private const int FailuresMax = 5;

    /// <summary>
    /// The idle poll interval. Offsets also advance without a record: at startup, and past transaction markers.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeMax = TimeSpan.FromSeconds(10);

    private readonly OutputBuffer _backlog = new();
    private readonly TransactionSizer _sizer = new(options.TransactionTimeout);
    private readonly AsyncSignal _due = new();
    private readonly AsyncSignal _progress = new();
    private Producer<byte[], byte[]> _producer = client.CreateProducer(options);

    /// <summary>The last batch of output and its transaction, kept until the transaction's outcome is known.</summary>
    private (CommitBatch Round, Transaction<byte[], byte[]> Transaction)? _unresolved;
    private volatile int _failures;

    internal required FailedRecords FailedRecords { get; init; }

    internal required string? DeadLetterTopic { get; init; }

    internal required TimeSpan BackoffMax { get; init; }

    internal bool IsFull => _backlog.IsFull;

    /// <summary>
    /// True while handlers must wait because the output buffer is full. False if none of the output can be committed
    /// yet: an unfinished record then blocks all output, and its handler must be allowed to run.
    /// </summary>
    internal bool IsBehind => _backlog.IsFull && flow.Owned.Values.Any(_backlog.IsDue);

    private TimeProvider Time => client.Options.TimeProvider;

    private TimeSpan ProduceThrottle => client.Core.Services.ProduceThrottle;

    /// <inheritdoc cref="OutputBuffer.Put"/>
    internal void Put(
        in ConsumedRecord<byte[], byte[]> record,
        IReadOnlyList<OutputRecord> output,
        bool isDeadLetter = false
    )
    {
        if (flow.Owned.TryGetValue(new TopicPartition(record.Topic, record.Partition), out var partition))
            _backlog.Put(new HandledRecord(partition, record, output, isDeadLetter));
    }

    /// <summary>Signals that more output may be ready to commit.</summary>
    internal void Wake() => _due.Set();

    internal Task CatchUpAsync(CancellationToken ct) => WaitWhileAsync(() => IsBehind, ct);

    /// <summary>
    /// Waits, with a timeout, until the partitions' processed records are committed. The next owner reprocesses the
    /// rest.
    /// </summary>
    internal async ValueTask DrainAsync(PartitionsChange change, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(client.Options.WithinCall(DrainTimeMax), Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        await WaitWhileAsync(
                () => _failures < FailuresMax && change.Partitions.Any(p => _backlog.IsDue(flow.Owned[p])),
                either.Token
            )
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Runs until cancelled. Does not throw.</summary>
    internal async Task RunAsync(CancellationToken ct)
    {
        using var ending = ct.Register(Wake);
        Backoff? backoff = null;
        for (var due = _due.Next; !ct.IsCancellationRequested; due = _due.Next)
        {
            try
            {
                var isIdle = !await TryCommitAsync(ct).ConfigureAwait(false);
                flow.Queues?.Refresh(); // the output buffer may have room again
                (_failures, backoff) = (0, null);
                status.ClearCommitFailure(this);
                _progress.Set();
                if (isIdle)
                    await AsyncSignal.WaitAsync(due, PollInterval, Time).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Error boundary: only this loop can retry.
                if (ct.IsCancellationRequested)
                    break;
                _sizer.OnFailed();
                if (++_failures >= FailuresMax)
                    status.SetCommitFailure(this, e.Message);
                HandlerLog.CommitsAgain(log, e, status.Handler);
                _progress.Set();
                backoff ??= new Backoff(client.Options.RetryBackoff, BackoffMax);
                await Task.Delay(backoff.Next(), Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Returns true if the record itself is invalid, so that retrying in another transaction cannot succeed.
    /// </summary>
    private static bool IsRejection(RaftLogException e) =>
        ProduceErrorClassifier.IsRecordError(e.ErrorCode) || e.ErrorCode == ErrorCode.InvalidTopicException;

    private async Task WaitWhileAsync(Func<bool> condition, CancellationToken ct)
    {
        for (var progress = _progress.Next; condition(); progress = _progress.Next)
        {
            Wake();
            await progress.WaitAsync(ct).ConfigureAwait(false);
        }
    }

    /// <returns>False if nothing was ready to commit.</returns>
    private async Task<bool> TryCommitAsync(CancellationToken ct)
    {
        await ResolveOutcomeAsync(ct).ConfigureAwait(false);
        if (_backlog.Next(flow.Owned.Values, _sizer.Bytes) is not { } batch)
            return false;

        // A throttle time inside the transaction would count towards its timeout.
        await Task.Delay(ProduceThrottle, Time, ct).ConfigureAwait(false);
        var startedAt = Time.GetTimestamp();
        var transaction = await BeginAsync(ct).ConfigureAwait(false);
        _unresolved = (batch, transaction);
        await using (transaction.ConfigureAwait(false))
            await WriteAsync(batch, transaction, ct).ConfigureAwait(false);
        await ResolveOutcomeAsync(ct).ConfigureAwait(false);
        if (transaction.Outcome == TransactionOutcome.Committed)
            _sizer.OnCommitted(
                batch.Records.Sum(static r => r.Bytes),
                Time.GetElapsedTime(startedAt) + ProduceThrottle
            );
        return true;
    }

    private async Task<Transaction<byte[], byte[]>> BeginAsync(CancellationToken ct)
    {
        try
        {
            return await _producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (e.IsFatal)
        {
            // The producer was fenced. No other producer uses this transactional id, so the cause is a transaction
            // timeout, and a new producer is safe. The consumer group fences stale application instances (KIP-447).
            await _producer.DisposeAsync().ConfigureAwait(false);
            _producer = client.CreateProducer(options);
            return await _producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Commits a batch of output. If a record's output is rejected, aborts the transaction and queues the record's dead
    /// letter for the next transaction.
    /// </summary>
    private async Task WriteAsync(CommitBatch batch, Transaction<byte[], byte[]> transaction, CancellationToken ct)
    {
        var deliveries = new List<(HandledRecord Record, Delivery Delivery)>(batch.Records.Count);
        HandledRecord? current = null;
        try
        {
            foreach (var record in batch.Records)
            {
                current = record;
                // The key and the value may be null: the producer accepts null for both.
                foreach (var (topic, key, value, extras) in record.Output)
                    deliveries.Add(
                        (record, await transaction.EnqueueAsync(topic, key!, value!, extras, ct).ConfigureAwait(false))
                    );
            }

            current = null;
            await transaction.Work.SendOffsetsAsync(flow.Offsets, batch.Offsets, ct).ConfigureAwait(false);
            await transaction.CommitAsync(ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RaftLogException failure ? IsRejection(failure) : IsInvalidCall())
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
            var (record, reason) = await FindRejectedAsync(deliveries, ct).ConfigureAwait(false) ?? (current, e);
            if (record is null)
                throw;
            DeadLetter(record, reason);

            // Make transactions smaller. Each attempt finds only one rejected record, so with full-size transactions
            // many rejected records would delay every commit.
            _sizer.OnFailed();
        }

        // An open transaction throws other exceptions only for a record's options, or from its custom partitioner.
        bool IsInvalidCall() =>
            current is not null && transaction.Outcome == TransactionOutcome.Open && !ct.IsCancellationRequested;
    }

    private static async Task<(HandledRecord?, Exception)?> FindRejectedAsync(
        List<(HandledRecord Record, Delivery Delivery)> deliveries,
        CancellationToken ct
    )
    {
        foreach (var (record, delivery) in deliveries)
        {
            try
            {
                await delivery.AsTask(ct).ConfigureAwait(false);
            }
            catch (RaftLogException e)
            {
                if (IsRejection(e))
                    return (record, e);
            }
        }

        return null;
    }

    private void DeadLetter(HandledRecord record, Exception reason)
    {
        var (partition, offset) = (record.Partition.Id.Name, record.Source.Offset);
        if (record.IsDeadLetter || DeadLetterTopic is null)
            throw new InvalidOperationException(
                $"{partition} is stalled at offset {offset}, whose {(record.IsDeadLetter ? "dead letter" : "output")} was rejected: {reason.Message}",
                reason
            );
        _backlog.Put(
            new HandledRecord(
                record.Partition,
                record.Source,
                [FailedRecords.CopyOf(record.Source, DeadLetterTopic, reason, attempts: 1)],
                IsDeadLetter: true
            )
        );
        HandlerLog.BecomesDeadLetter(log, reason, status.Handler, partition, offset, DeadLetterTopic);
    }

    /// <summary>Resolves the outcome of the last transaction. Nothing is written until the outcome is known.</summary>
    private async Task ResolveOutcomeAsync(CancellationToken ct)
    {
        if (_unresolved is not var (batch, transaction))
            return;

        // The producer is still retrying the commit. Await the commit again to get the error that is delaying it.
        if (transaction.Outcome == TransactionOutcome.Unknown && !transaction.Work.Ended.IsCompleted)
            await transaction.CommitAsync(ct).ConfigureAwait(false);
        var isCommitted = transaction.Outcome == TransactionOutcome.Committed;
        if (transaction.Outcome == TransactionOutcome.Unknown)
        {
            // Infer the outcome from the committed offsets of partitions that are still assigned. The other partitions
            // no longer matter.
            var stored = await flow
                .Offsets.FetchAsync([.. batch.Offsets.Select(static o => o.Partition.Id)], ct)
                .ConfigureAwait(false);
            isCommitted = batch.Offsets.TrueForAll(o =>
                o.Partition.IsUnassigned || stored.GetValueOrDefault(o.Partition.Id.Name)?.Offset == o.Offset
            );
        }

        _unresolved = null;
        if (!isCommitted)
            return;
        _backlog.MarkCommitted(batch);
        foreach (var record in batch.Records.Where(r => r.IsDeadLetter && r.Output[0].Topic == DeadLetterTopic))
            FailedRecords.CountDeadLetter(record.Output[0]);
    }
}
