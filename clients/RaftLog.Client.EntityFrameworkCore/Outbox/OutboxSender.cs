using System.Diagnostics;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Producing;
using RaftLog.Client.Telemetry;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The outcome of a batch. Records that are neither published nor rejected may be sent again at once.
/// </summary>
internal sealed record SendResult(List<OutboxRecord> Published, Rejection? Rejection);

/// <summary>Records that an immediate retry cannot publish.</summary>
/// <param name="Records">One record, or all records of a topic, in the batch's order.</param>
/// <param name="IsTopicWide">True if the reason applies to any record of the topic.</param>
/// <param name="Reason">The same text for the same cause.</param>
internal sealed record Rejection(List<OutboxRecord> Records, bool IsTopicWide, string Reason);

/// <summary>
/// Publishes each batch in a Kafka transaction. A failure then leaves no later record without an earlier one, and the
/// brokers reject a relay that was replaced. Not thread-safe.
/// </summary>
internal sealed class OutboxSender(
    RaftLogClient client,
    string transactionalId,
    CompressionCodec compression,
    TransactionSizer sizer
) : IAsyncDisposable
{
    internal static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Leaves time to abort a transaction whose records cannot be delivered.</summary>
    internal static readonly TimeSpan CallTimeout = TransactionTimeout / 2;

    /// <summary>The time for the automatic creation of a topic, for which all other records wait once.</summary>
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(2);

    private readonly Producer<byte[], byte[]> _producer = client.CreateProducer(
        new ProducerOptions<byte[], byte[]>
        {
            TransactionalId = transactionalId,
            TransactionTimeout = TransactionTimeout,
            DeliveryTimeout = CallTimeout,
            DisposeTimeout = TimeSpan.FromSeconds(1),
            Compression = compression,
        }
    );

    /// <summary>The topics whose last lookup has failed, with the reasons.</summary>
    private readonly Dictionary<string, string> _missing = [];

    internal string TransactionalId => transactionalId;

    /// <summary>The size of the next batch.</summary>
    internal long BytesMax => sizer.Bytes;

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    /// <summary>Ends the open transaction of any earlier relay, and makes its later writes fail.</summary>
    /// <exception cref="TimeoutException">The transaction coordinator is unreachable.</exception>
    internal Task FenceAsync(CancellationToken ct) =>
        _producer.InitTransactionsAsync(ct).WaitAsync(CallTimeout, client.Options.TimeProvider, ct);

    /// <exception cref="RaftLogException">The cluster is unavailable, or this relay is fenced.</exception>
    internal async Task<SendResult> SendAsync(List<OutboxRecord> batch, CancellationToken ct)
    {
        // The records do not belong to the trace that hides the relay's queries.
        Activity.Current = null;
        var topics = batch.GroupBy(static each => each.Topic, static (_, records) => records.ToList()).ToList();
        if (await CheckTopicsAsync(topics, ct).ConfigureAwait(false) is { } missing)
            return new([], missing);

        try
        {
            return batch.Count == 0 ? new([], null) : await TransactAsync(batch, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (IsTopicError(e.ErrorCode))
        {
            // AddPartitionsToTxn has failed for one of several topics. The topics are tried alone, up to that one.
            List<OutboxRecord> published = [];
            foreach (var records in topics)
            {
                if ((await TransactAsync(records, ct).ConfigureAwait(false)).Rejection is { } rejection)
                    return new(published, rejection);
                published.AddRange(records);
            }

            return new(published, null);
        }
    }

    private static bool IsTopicError(ErrorCode code) =>
        code
            is ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.InvalidTopicException
                or ErrorCode.TopicAuthorizationFailed;

    private static bool IsRecordError(ErrorCode code) =>
        ProduceErrorClassifier.IsRecordError(code)
        || code is ErrorCode.PolicyViolation or ErrorCode.UnsupportedCompressionType;

    private static string ReasonOf(Exception failure) =>
        failure is RaftLogException kafka
            ? $"{kafka.Problem.Description} ({kafka.ErrorCode.ProtocolName()})"
            : failure.Message;

    /// <summary>Finds the records that caused a failed transaction; null if the cluster or the producer did.</summary>
    /// <param name="batch">The transaction's records.</param>
    /// <param name="deliveries">The deliveries of the records that were enqueued.</param>
    /// <param name="failure">The exception of the next record, or of the commit.</param>
    private static Rejection? FindRejection(List<OutboxRecord> batch, List<Delivery> deliveries, Exception failure)
    {
        foreach (var (record, delivery) in batch.Zip(deliveries).Where(static each => each.Second.IsCompleted))
        {
            try
            {
                delivery.GetAwaiter().GetResult();
            }
            catch (RaftLogException e) when (IsRecordError(e.ErrorCode))
            {
                return new([record], IsTopicWide: false, ReasonOf(e));
            }
            catch (RaftLogException e) when (IsTopicError(e.ErrorCode))
            {
                return new(batch.FindAll(each => each.Topic == record.Topic), IsTopicWide: true, ReasonOf(e));
            }
            catch (RaftLogException)
            {
                // The record has failed with its transaction.
            }
        }

        return failure switch
        {
            RaftLogException e
                when IsTopicError(e.ErrorCode) && batch.TrueForAll(each => each.Topic == batch[0].Topic) => new(
                batch,
                IsTopicWide: true,
                ReasonOf(e)
            ),
            RaftLogException e when !IsRecordError(e.ErrorCode) => null,
            _ => deliveries.Count < batch.Count
                ? new([batch[deliveries.Count]], IsTopicWide: false, ReasonOf(failure))
                : null,
        };
    }

    /// <summary>Rejects the records for which a producer would wait until its timeout.</summary>
    private async Task<Rejection?> CheckTopicsAsync(List<List<OutboxRecord>> topics, CancellationToken ct)
    {
        var unknown = topics
            .FindAll(records => FindMisfit(records) is not null)
            .ConvertAll(static each => each[0].Topic);
        var reasons = await Task.WhenAll(unknown.ConvertAll(name => LookUpAsync(name, ct))).ConfigureAwait(false);
        foreach (var (name, reason) in unknown.Zip(reasons))
        {
            if (client.Core.Metadata.TryGetTopic(name, out var view) && view.MissingSince is null)
                _missing.Remove(name);
            else if (reason is not null)
                _missing[name] = reason;
        }

        return topics.Select(FindMisfit).FirstOrDefault(static each => each is not null);
    }

    /// <summary>Refreshes a topic's metadata, and returns the reason if that fails.</summary>
    private async Task<string?> LookUpAsync(string name, CancellationToken ct)
    {
        var metadata = client.Core.Metadata;
        try
        {
            if (_missing.ContainsKey(name))
                await metadata.RequestAsync([name], mayCreate: true, ct).ConfigureAwait(false);
            else
                await metadata.GetCurrentTopicAsync(name, mayCreate: true, ct, CreationTimeout).ConfigureAwait(false);
            return null;
        }
        catch (RaftLogException e) when (IsTopicError(e.ErrorCode) || !(e.IsRetriable || Failure.IsDenial(e)))
        {
            return ReasonOf(e);
        }
    }

    /// <summary>Compares one topic's records with the cached metadata.</summary>
    private Rejection? FindMisfit(List<OutboxRecord> records)
    {
        var name = records[0].Topic;
        if (!client.Core.Metadata.TryGetTopic(name, out var view) || view.MissingSince is not null)
            return new(records, IsTopicWide: true, _missing.GetValueOrDefault(name, "The topic does not exist."));
        return records.Find(each => each.Partition >= view.Partitions.Length) is { } record
            ? new([record], IsTopicWide: false, $"The topic has no partition {record.Partition}.")
            : null;
    }

    private async Task<SendResult> TransactAsync(List<OutboxRecord> batch, CancellationToken ct)
    {
        // A throttle time inside the transaction would count towards its timeout.
        var time = client.Options.TimeProvider;
        await Task.Delay(client.Core.Services.ProduceThrottle, time, ct).ConfigureAwait(false);
        return await CommitAsync(batch, ct).WaitAsync(TransactionTimeout, time, ct).ConfigureAwait(false);
    }

    private async Task<SendResult> CommitAsync(List<OutboxRecord> batch, CancellationToken ct)
    {
        var (time, services) = (client.Options.TimeProvider, client.Core.Services);
        var (started, deliveries) = (time.GetTimestamp(), new List<Delivery>(batch.Count));
        var transaction = await _producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        try
        {
            foreach (var record in batch)
                deliveries.Add(await EnqueueAsync(transaction, record, ct).ConfigureAwait(false));
            await transaction.CommitAsync(ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (OperationCanceledException or ObjectDisposedException))
        {
            if (transaction.Outcome is TransactionOutcome.Open or TransactionOutcome.Aborted)
            {
                await transaction.AbortAsync(ct).ConfigureAwait(false);
                if (FindRejection(batch, deliveries, e) is { } rejection)
                    return new([], rejection);
            }

            throw;
        }

        sizer.OnCommitted(
            batch.Sum(static each => (long)each.Size),
            time.GetElapsedTime(started) + services.ProduceThrottle
        );
        return new(batch, null);
    }

    private static async ValueTask<Delivery> EnqueueAsync(
        Transaction<byte[], byte[]> transaction,
        OutboxRecord record,
        CancellationToken ct
    )
    {
        // The producer's span belongs to the trace that added the record.
        var options = record.ToOptions();
        using var span = ProducerTelemetry.IsTraced
            ? Instruments.Spans.StartActivity(
                $"relay {record.Topic}",
                ActivityKind.Internal,
                TraceContext.Of(options.Headers ?? [])
            )
            : null;

        // The producer accepts a null key or value.
        return await transaction
            .EnqueueAsync(record.Topic, record.Key!, record.Value!, options, ct)
            .ConfigureAwait(false);
    }
}
