using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.Health;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Consumes for a handler while the application runs. At shutdown, stops dispatching records and waits for those in
/// progress.
/// </summary>
internal sealed class HandlerService<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
    TKey,
    TValue
>(
    RaftLogClient client,
    HandlerOptions<TKey, TValue> options,
    HandlerStatus status,
    IServiceScopeFactory scopes,
    ILogger log
) : IHostedLifecycleService, IDisposable
    where THandler : class
{
    /// <summary>
    /// The grace period after the shutdown timeout, for handlers to observe cancellation and offsets to be committed.
    /// </summary>
    private static readonly TimeSpan FinalCleanupTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DeliveryTimeMax = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _shutdownTimeout = new();
    private readonly SemaphoreSlim _batchLock = new(1);
    private Consumer<byte[], byte[]>? _consumer;
    private BatchWorker<TKey, TValue>? _batchWorker;
    private RecordWorker<TKey, TValue>? _worker;
    private OutputCommitter? _committer;
    private Task? _running;

    internal required HandlerCall<ConsumedRecord<TKey, TValue>> Call { get; init; }

    internal required HandlerPipeline Pipeline { get; init; }

    /// <summary>The transaction options of an exactly-once handler; null for an at-least-once handler.</summary>
    internal required ExactlyOnceOptions? Transactions { get; init; }

    /// <summary>The registration of a batch handler; null for other handlers.</summary>
    internal required Batching<TKey, TValue>? Batching { get; init; }

    private TimeProvider Time => client.Options.TimeProvider;

    /// <summary>
    /// Creates all components up front, so that an invalid option or a missing service fails startup.
    /// </summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            options.Check();
            Batching?.Options.Check();
            if (Batching is not null && options.Processing != new ProcessingOptions())
                throw new ArgumentException(
                    "Processing does not apply to a batch handler, which gets one batch at a time. Remove the setting."
                );
            status.StuckAfter = options.StuckAfter;
            var shutdownTimeout = _shutdownTimeout.Token;
            _consumer = client.CreateConsumer(
                new ConsumerOptions<byte[], byte[]>
                {
                    GroupId = options.GroupId,
                    Topics = options.Topics,
                    StartAt = options.StartAt,
                    Isolation = options.Isolation,
                    AckMode =
                        Transactions is not null ? AckMode.Manual
                        : Batching is not null ? AckMode.Explicit
                        : AckMode.OnNext,
                    OnPartitionsRevoked = (change, _) =>
                        _committer?.DrainAsync(change, shutdownTimeout)
                        ?? _batchWorker?.WaitForRecoveriesAsync(change)
                        ?? ValueTask.CompletedTask,
                    OnPartitionsLost = (change, _) =>
                        _batchWorker?.WaitForRecoveriesAsync(change) ?? ValueTask.CompletedTask,
                    ProcessingTimeMax = options.HandoverTimeMax,
                    SessionTimeout = options.SessionTimeout,
                    AlterGroup = static group => group with { IsHosted = true },
                }
            );
            var deadLetters = options.DeadLetterTopic is { } topic
                ? new DeadLetters(
                    CreateProducer(CompressionCodec.None),
                    CreateProducer(CompressionCodec.Zstd),
                    topic,
                    options.GroupId
                )
                : null;
            if (Transactions is not null)
                _committer = CreateCommitter(Transactions, _consumer, deadLetters);
            _worker = new RecordWorker<TKey, TValue>
            {
                Consumer = _consumer,
                Call = Call,
                Pipeline = Pipeline,
                Committer = _committer,
                Keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer)),
                Values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer)),
                Options = options,
                DeadLetters = deadLetters,
                Scopes = scopes,
                Status = status,
                Telemetry = new ConsumerTelemetry(client.Options, options.GroupId),
                Time = Time,
                Log = log,
                HandlerLock = Batching is null ? null : _batchLock,
                ShutdownTimeout = shutdownTimeout,
            };
            if (Batching is not null)
                _batchWorker = new BatchWorker<TKey, TValue>(_worker, Batching.Call, _batchLock);
        }
        catch (ArgumentException e)
        {
            var call =
                Transactions is not null ? nameof(RaftLogBuilder.AddExactlyOnceHandler)
                : Batching is not null ? nameof(RaftLogBuilder.AddBatchHandler)
                : nameof(RaftLogBuilder.AddHandler);
            throw new InvalidOperationException(
                $"{call}<{status.Handler}, {typeof(TKey).Name}, {typeof(TValue).Name}>: {ExceptionMessages.Of(e)}",
                e
            );
        }

        // Resolve the handler now. Otherwise a missing service would fail and dead-letter every record.
        await Pipeline.CheckAsync<THandler>(scopes).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Starts consuming, now that all services that a handler may need have started.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Stops consuming. All handlers stop together, so they drain in parallel within the shutdown timeout.
    /// </summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => _stopping.CancelAsync();

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_running is not { } running)
            return;
        await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompleted)
            return;
        await _shutdownTimeout.CancelAsync().ConfigureAwait(false);
        await running
            .WaitAsync(FinalCleanupTimeout, Time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompleted)
            return;

        // The handler ignores its cancellation token. Leave the group anyway to release the partitions.
        HandlerLog.OutOfTime(log, status.Handler);
        // _consumer is not null: StartingAsync has created it.
        await _consumer!
            .LeaveAsync()
            .WaitAsync(FinalCleanupTimeout, Time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        // An application that fails to start is disposed without being stopped.
        _stopping.Cancel();
        _shutdownTimeout.Cancel();

        // Tokens that were already handed out remain usable.
        _stopping.Dispose();
        _shutdownTimeout.Dispose();
    }

    private async Task RunAsync()
    {
        // StartingAsync has set both fields.
        var (consumer, worker, stopping) = (_consumer!, _worker!, _stopping.Token);
        var topicMonitor = new MissingTopicMonitor(client, status, log).RunAsync(
            options.Topics,
            options.DeadLetterTopic,
            stopping
        );
        using var left = CancellationTokenSource.CreateLinkedTokenSource(worker.ShutdownTimeout);
        var committing = _committer?.RunAsync(left.Token) ?? Task.CompletedTask;
        await using (consumer.ConfigureAwait(false))
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    if (Batching is null)
                        await consumer.RunAsync(worker.HandleAsync, options.Processing, stopping).ConfigureAwait(false);
                    else
                        // _batchWorker is not null for a batch handler: it was created together with _worker.
                        await _batchWorker!.RunAsync(Batching.Options, stopping).ConfigureAwait(false);
                }
                catch (Exception e) when (!stopping.IsCancellationRequested)
                {
                    // Error boundary: the client has exhausted its retries, and only this loop can restart consumption.
                    status.SetConsumeFailure(e.Message);
                    HandlerLog.CannotRead(log, e, status.Handler);
                    await Task.Delay(client.Options.RetryBackoffMax, Time, stopping)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                catch (Exception)
                {
                    // The application is stopping. Unprocessed records are redelivered.
                }
            }
        }

        await left.CancelAsync().ConfigureAwait(false);
        await committing.ConfigureAwait(false);
        await topicMonitor.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private OutputCommitter CreateCommitter(
        ExactlyOnceOptions transactions,
        Consumer<byte[], byte[]> consumer,
        DeadLetters? deadLetters
    )
    {
        var producer = new ProducerOptions<byte[], byte[]>
        {
            TransactionalId = $"{transactions.TransactionalIdPrefix ?? $"{options.GroupId}-"}{Guid.NewGuid():N}",
            TransactionTimeout = transactions.TransactionTimeout,
            Compression = transactions.Compression,
            DeliveryTimeout = DeliveryTimeMax,
            DisposeTimeout = FinalCleanupTimeout,
        };
        var committer = new OutputCommitter(client, consumer.Flow, producer, status, log)
        {
            DeadLetters = deadLetters,
            BackoffMax = options.RetryBackoffMax,
        };
        consumer.OnFinished = committer.Wake;
        consumer.IsBackpressured = () => committer.IsFull;
        return committer;
    }

    /// <summary>
    /// Creates a dead-letter producer. Its timeouts are short so that failures are reported early. This is safe because
    /// the write is retried until it succeeds, even after a restart.
    /// </summary>
    private Producer<byte[], byte[]> CreateProducer(CompressionCodec compression) =>
        client.CreateProducer(
            new ProducerOptions<byte[], byte[]>
            {
                Linger = TimeSpan.Zero,
                Compression = compression,
                DeliveryTimeout = DeliveryTimeMax,
                DisposeTimeout = FinalCleanupTimeout,
            }
        );
}
