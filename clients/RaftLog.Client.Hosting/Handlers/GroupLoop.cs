using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Processing;
using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Feeds a record, batch or exactly-once handler from its own topics or from one retry topic.</summary>
internal sealed class GroupLoop<TKey, TValue> : IHandlerLoop
{
    private static readonly TimeSpan DeliveryTimeMax = TimeSpan.FromSeconds(30);

    /// <summary>The time that a partition callback still gets after the shutdown timeout.</summary>
    private static readonly TimeSpan CallbackGracePeriod = HandlerService.FinalCleanupTimeout / 2;

    private readonly RaftLogClient _client;
    private readonly GroupHandler<TKey, TValue> _handler;
    private readonly Consumer<byte[], byte[]> _consumer;
    private readonly RecordWorker<TKey, TValue> _worker;
    private readonly BatchWorker<TKey, TValue>? _batchWorker;
    private readonly OutputCommitter? _committer;
    private readonly ProgressGuard? _guard;
    private readonly CancellationTokenSource _left;
    private Task? _committing;

    internal GroupLoop(
        RaftLogClient client,
        GroupHandler<TKey, TValue> handler,
        RetryStage stage,
        CancellationToken shutdownTimeout
    )
    {
        (_client, _handler) = (client, handler);
        _left = CancellationTokenSource.CreateLinkedTokenSource(shutdownTimeout);
        _consumer = client.CreateConsumer(ConsumerOptionsOf(stage.Source, shutdownTimeout));
        if (handler.Pipeline.CreateProgressStore?.Invoke(Options.GroupId) is { } store)
            _guard = new(store, client, _consumer.Flow, handler.Status.Handler, handler.Log);
        var time = client.Options.TimeProvider;
        if (stage.Source is not null)
            _consumer.DueTimes = new(_consumer.Flow, timestamp => stage.DelayOf(timestamp, time.GetUtcNow()));
        var failedRecords = new FailedRecords(
            new(() => CreateProducer(CompressionCodec.None)),
            new(() => CreateProducer(CompressionCodec.Zstd)),
            _consumer.Flow,
            Options.GroupId,
            isRetryTopic: stage.Source is not null
        );
        if (handler.Transactions is { } transactions)
            _committer = CreateCommitter(transactions, failedRecords);
        _worker = new RecordWorker<TKey, TValue>(handler, stage)
        {
            Consumer = _consumer,
            Processor = new RecordProcessor<TKey, TValue>(
                Options.KeyDeserializer,
                SerdeChecks.WarnOfCase(Options.ValueDeserializer, client.Options),
                new ConsumerTelemetry(client.Options, Options.GroupId),
                handler.Status
            ),
            Committer = _committer,
            Progress = _guard?.Store,
            FailedRecords = failedRecords,
            Time = time,
            ShutdownTimeout = shutdownTimeout,
        };
        if (handler.Batching is { } batching)
            _batchWorker = new BatchWorker<TKey, TValue>(_worker, handler, batching);
    }

    private HandlerOptions<TKey, TValue> Options => _handler.Options;

    public async Task ConsumeAsync(CancellationToken stopping)
    {
        _committing ??= _committer?.RunAsync(_left.Token);
        try
        {
            await (_guard?.RunAsync(RunWorkerAsync, stopping) ?? RunWorkerAsync(stopping)).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (_worker.Stage.Source is { } retry)
        {
            // Each record of the handler's other topics clears a consume failure, but not a partial failure.
            _handler.Status.SetPartialFailure(
                $"consuming retry topic {retry.Topic} failed. {e.Message}",
                WatchRecovery()
            );
            throw;
        }
    }

    public Func<bool> WatchRecovery() => _consumer.Flow.WatchRecovery();

    public ValueTask<IEnumerable<Backlog>> FindBacklogsAsync(CancellationToken ct) =>
        new(
            from partition in _consumer.Flow.Owned.Values
            let processed = partition.FetchState.ProcessedOffset
            let position = _committer is null ? processed : partition.Committed
            where partition.FetchState.HasUnfinished || position < processed
            select new Backlog(partition.Id.Name, position)
        );

    public Task LeaveAsync() => _consumer.LeaveAsync();

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _consumer.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: a partition callback has thrown, and the application is stopping.
            HandlerLog.CallbackFailedAtShutdown(_handler.Log, e, _handler.Status.Handler);
        }

        await _left.CancelAsync().ConfigureAwait(false);
        await (_committing ?? Task.CompletedTask).ConfigureAwait(false);
        _left.Dispose();
    }

    private Task RunWorkerAsync(CancellationToken stopping) =>
        _batchWorker?.RunAsync(stopping)
        ?? _consumer.RunHandlerAsync(_worker.HandleAsync, Options.Processing, stopping, _worker.ShutdownTimeout);

    private ConsumerOptions<byte[], byte[]> ConsumerOptionsOf(RetryTopic? retry, CancellationToken shutdownTimeout)
    {
        var source = retry is null
            ? Options
            : new HandlerOptions<TKey, TValue>
            {
                Topics = [retry.Topic],
                InstanceId = Options.InstanceId is { } id ? $"{id}-{retry.Topic}" : null,
            };
        return new()
        {
            GroupId = Options.GroupId,
            Topics = source.Topics,
            TopicPattern = source.TopicPattern,
            TopicPatternRefreshInterval = source.TopicPatternRefreshInterval,
            InstanceId = source.InstanceId,
            StartAt = source.StartAt,
            Isolation = source.Isolation,
            AckMode =
                _handler.Transactions is not null ? AckMode.Manual
                : _handler.Batching is not null ? AckMode.Explicit
                : AckMode.OnNext,
            OnPartitionsAssigned = (change, ct) =>
                _guard?.AssignAsync(change, () => CallBackAsync(change, source.OnPartitionsAssigned, ct), ct)
                ?? CallBackAsync(change, source.OnPartitionsAssigned, ct),
            OnPartitionsRevoked = async (change, ct) =>
            {
                if (_committer is not null)
                    await _committer.DrainAsync(change, shutdownTimeout).ConfigureAwait(false);
                await ReleaseAsync(change, source.OnPartitionsRevoked, ct).ConfigureAwait(false);
                if (_guard is not null)
                    await _guard.TryWriteAsync().ConfigureAwait(false);
            },
            OnPartitionsLost = (change, ct) => ReleaseAsync(change, source.OnPartitionsLost, ct),
            ProcessingTimeMax = Options.HandoverTimeMax,
            SessionTimeout = Options.SessionTimeout,
            AlterGroup = group =>
                group with
                {
                    IsHosted = true,
                    OnFailure = e => _handler.Status.SetConsumeFailure(e.Message, WatchRecovery()),
                    OnPartialFailure = e =>
                        _handler.Status.SetPartialFailure(
                            e.Message,
                            _consumer.Flow.WatchRecovery(ofEveryPartition: true)
                        ),
                },
        };
    }

    private async ValueTask ReleaseAsync(
        PartitionsChange change,
        Func<PartitionsChange, CancellationToken, ValueTask>? callback,
        CancellationToken ct
    )
    {
        if (_batchWorker is not null)
            await _batchWorker.WaitForRecoveriesAsync(change).ConfigureAwait(false);
        await CallBackAsync(change, callback, ct).ConfigureAwait(false);
    }

    /// <summary>Runs an application's partition callback, until the shutdown timeout at most.</summary>
    private async ValueTask CallBackAsync(
        PartitionsChange change,
        Func<PartitionsChange, CancellationToken, ValueTask>? callback,
        CancellationToken ct
    )
    {
        if (callback is null)
            return;

        // A commit outside a transaction would cover records whose output is not committed.
        if (_committer is not null)
            change = new PartitionsChange(change.Partitions, commit: null, change.SeekAsync);
        var shutdownTimeout = _worker.ShutdownTimeout;
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct, shutdownTimeout);
        var token = linked.Token;

        // The callback may block its thread.
        _handler.Status.BeginCallback(change);
        var running = Task.Run(() => callback(change, token).AsTask(), CancellationToken.None);
        await running.WaitAsync(shutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running
            .WaitAsync(CallbackGracePeriod, _client.Options.TimeProvider, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _handler.Status.EndCallback(change);
        if (shutdownTimeout.IsCancellationRequested && running is { IsCompleted: false } or { IsCanceled: true })
            HandlerLog.CallbackTimedOut(_handler.Log, _handler.Status.Handler);
        else
            await running.ConfigureAwait(false);
    }

    private OutputCommitter CreateCommitter(ExactlyOnceOptions transactions, FailedRecords failedRecords)
    {
        var producer = new ProducerOptions<byte[], byte[]>
        {
            TransactionalId = $"{transactions.TransactionalIdPrefix ?? $"{Options.GroupId}-"}{Guid.NewGuid():N}",
            TransactionTimeout = transactions.TransactionTimeout,
            Compression = transactions.Compression,
            DeliveryTimeout = DeliveryTimeMax,
            DisposeTimeout = HandlerService.FinalCleanupTimeout,
        };
        var committer = new OutputCommitter(_client, _consumer.Flow, producer, _handler.Status, _handler.Log)
        {
            FailedRecords = failedRecords,
            DeadLetterTopic = Options.DeadLetterTopic,
            BackoffMax = Options.RetryBackoffMax,
        };
        _consumer.OnFinished = committer.Wake;
        _consumer.IsBackpressured = () => committer.IsFull;
        return committer;
    }

    /// <summary>
    /// Creates a producer for failed records. Its timeouts are short so that failures are reported early. This is safe
    /// because the write is retried until it succeeds, even after a restart.
    /// </summary>
    private Producer<byte[], byte[]> CreateProducer(CompressionCodec compression) =>
        _client.CreateProducer(
            new ProducerOptions<byte[], byte[]>
            {
                Linger = TimeSpan.Zero,
                Compression = compression,
                DeliveryTimeout = DeliveryTimeMax,
                DisposeTimeout = HandlerService.FinalCleanupTimeout,
            }
        );
}
