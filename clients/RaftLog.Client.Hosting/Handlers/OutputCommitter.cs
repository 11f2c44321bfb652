using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Producing;
using RaftLog.Protocol;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Commits a handler's output and offsets in consecutive transactions. Each transaction contains the output that became
/// due during the previous one. An aborted transaction is retried from the <see cref="OutputBuffer"/> without calling
/// the handler again. Thread-safe.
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
    private readonly AsyncSignal _due = new();
    private readonly AsyncSignal _progress = new();
    private Producer<byte[], byte[]> _producer = client.CreateProducer(options);

    /// <summary>The last round and its transaction, kept until the outcome is known.</summary>
    private (CommitBatch Round, Transaction<byte[], byte[]> Transaction)? _unresolved;
    private volatile int _failures;

    internal required DeadLetters? DeadLetters { get; init; }

    internal required TimeSpan BackoffMax { get; init; }

    internal bool IsFull => _backlog.IsFull;

    /// <summary>
    /// True while handlers must wait. False if nothing is due, so that the record that blocks all output can be
    /// processed.
    /// </summary>
    internal bool IsBehind => _backlog.IsFull && flow.Owned.Values.Any(OutputBuffer.IsDue);

    private TimeProvider Time => client.Options.TimeProvider;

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

    /// <summary>Signals that more output may be due.</summary>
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
                () => _failures < FailuresMax && change.Partitions.Any(p => OutputBuffer.IsDue(flow.Owned[p])),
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
                (_failures, backoff) = (0, null);
                status.SetCommitFailure(null);
                _progress.Set();
                if (isIdle)
                    await AsyncSignal.WaitAsync(due, PollInterval, Time).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Error boundary: only this loop can retry.
                if (ct.IsCancellationRequested)
                    break;
                _backlog.Shrink();
                if (++_failures >= FailuresMax)
                    status.SetCommitFailure(e.Message);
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
    private static bool IsRejection(Exception e) =>
        e is ArgumentException
        || (
            e is RaftLogException { ErrorCode: var code }
            && (ProduceErrorClassifier.IsRecordError(code) || code == ErrorCode.InvalidTopicException)
        );

    private async Task WaitWhileAsync(Func<bool> condition, CancellationToken ct)
    {
        for (var progress = _progress.Next; condition(); progress = _progress.Next)
        {
            Wake();
            await progress.WaitAsync(ct).ConfigureAwait(false);
        }
    }

    /// <returns>False when nothing was due.</returns>
    private async Task<bool> TryCommitAsync(CancellationToken ct)
    {
        await ResolveOutcomeAsync(ct).ConfigureAwait(false);
        if (_backlog.Next(flow.Owned.Values) is not { } batch)
            return false;
        var transaction = await BeginAsync(ct).ConfigureAwait(false);
        _unresolved = (batch, transaction);
        await using (transaction.ConfigureAwait(false))
            await WriteAsync(batch, transaction, ct).ConfigureAwait(false);
        await ResolveOutcomeAsync(ct).ConfigureAwait(false);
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
            // The transactional id is unique, so the cause is a transaction timeout. Instances are fenced by the group
            // (KIP-447).
            await _producer.DisposeAsync().ConfigureAwait(false);
            _producer = client.CreateProducer(options);
            return await _producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Commits a round. If a record's output is rejected, aborts and queues the record's dead letter for the next
    /// round.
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
                foreach (var (topic, key, value, extras) in record.Output) // the producer writes null as null
                    deliveries.Add(
                        (record, await transaction.EnqueueAsync(topic, key!, value!, extras, ct).ConfigureAwait(false))
                    );
            }

            current = null;
            await transaction.Work.SendOffsetsAsync(flow.Offsets, batch.Offsets, ct).ConfigureAwait(false);
            await transaction.CommitAsync(ct).ConfigureAwait(false);
        }
        catch (Exception e) when (IsRejection(e))
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
            var (record, reason) = await FindRejectedAsync(deliveries, ct).ConfigureAwait(false) ?? (current, e);
            if (record is null)
                throw;
            DeadLetter(record, reason);

            // Each attempt finds one rejected record. With full rounds, many of them would delay every commit.
            _backlog.Shrink();
        }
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
        if (record.IsDeadLetter || DeadLetters is null)
            throw new InvalidOperationException(
                $"{partition} is stalled at offset {offset}, whose {(record.IsDeadLetter ? "dead letter" : "output")} was rejected: {reason.Message}",
                reason
            );
        _backlog.Put(
            new HandledRecord(
                record.Partition,
                record.Source,
                [DeadLetters.Of(record.Source, reason, attempts: 1)],
                IsDeadLetter: true
            )
        );
        HandlerLog.BecomesDeadLetter(log, reason, status.Handler, partition, offset, DeadLetters.Topic);
    }

    /// <summary>Resolves the outcome of the last round. Nothing is written until the outcome is known.</summary>
    private async Task ResolveOutcomeAsync(CancellationToken ct)
    {
        if (_unresolved is not var (batch, transaction))
            return;

        // The producer is still retrying the commit. Awaiting it again surfaces the reason that it gets no response.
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
                o.Partition.IsUnassigned || stored.GetValueOrDefault(o.Partition.Id.Name, -1) == o.Offset
            );
        }

        if (isCommitted)
            _backlog.MarkCommitted(batch);
        _unresolved = null;
    }
}
