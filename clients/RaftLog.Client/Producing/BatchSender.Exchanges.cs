using RaftLog.Client.Connections;

namespace RaftLog.Client.Producing;

/// <summary>Broker I/O. Async results are posted back to the send loop (Pump) as messages.</summary>
internal sealed partial class BatchSender
{
    private void RequestProducerId()
    {
        if (_isRequestingProducerId)
            return;
        _isRequestingProducerId = true;
        _ = RequestProducerIdAsync();
    }

    private async Task RequestProducerIdAsync()
    {
        var id = -1L;
        var problem = new Problem(ErrorCode.None);
        try
        {
            var request = new InitProducerIdRequest { TransactionTimeoutMs = int.MaxValue };
            using var response = await _client
                .Probes.RequestAnyAsync<InitProducerIdRequest, InitProducerIdResponse>(
                    _client.Metadata.View,
                    request,
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            if (response.Body.ErrorCode == ErrorCode.None)
                id = response.Body.ProducerId;
            problem = new Problem(response.Body.ErrorCode);
            if (problem.Code == ErrorCode.ClusterAuthorizationFailed)
                problem = problem with
                {
                    Detail = "The user may not write to any topic, so it gets no producer id.",
                    Remedy = ErrorRemedies.For(problem.Code),
                };
        }
        catch (Exception e)
        {
            problem = ProblemOf(e);
        }

        if (id < 0)
            await BackOffAsync().ConfigureAwait(false);
        Post(now =>
        {
            _isRequestingProducerId = false;
            _producerId = id;
            if (id >= 0)
                return;
            foreach (var queue in _queues)
                queue.RecordProblem(problem);

            // A partition whose records have all failed leaves the ready list, and causes no further request.
            for (var i = 0; i < _brokerQueues.Count; i++)
                Reroute(_brokerQueues[i], now);
        });
    }

    /// <summary>
    /// Looks up a deleted topic as if it were new. Either a broker auto-creates the topic, or the records queued for
    /// the topic fail.
    /// </summary>
    private async Task FindMissingTopicAsync(string topic)
    {
        var lookup = _client
            .Metadata.GetTopicAsync(topic, mayCreate: true, CancellationToken.None, _settings.DeliveryTimeout)
            .AsTask();
        await ((Task)lookup).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding
        );
        var failure = lookup.Exception?.InnerException as RaftLogException;
        Post(now =>
        {
            if (failure is { ErrorCode: ErrorCode.UnknownTopicOrPartition })
            {
                var problem = new Problem(
                    failure.ErrorCode,
                    Detail: $"Topic {topic} was deleted.",
                    Remedy: "Create the topic again."
                );
                foreach (var queue in _queues.Where(l => l.Partition.Topic == topic))
                    queue.RecordProblem(problem);
                Sweep(now); // closes the open batches; the second sweep fails them
                Sweep(now);
            }

            _missingTopics.Remove(topic);
        });
    }

    private void Connect(BrokerSendQueue brokerQueue)
    {
        if (brokerQueue.IsConnecting)
            return;
        brokerQueue.IsConnecting = true;
        _ = ConnectAsync(brokerQueue);
    }

    private async Task ConnectAsync(BrokerSendQueue brokerQueue)
    {
        BrokerConnection? connection = null;
        Problem? problem = null;
        try
        {
            connection = await _connections.GetAsync(brokerQueue.Address, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            problem = ProblemOf(e);
        }

        if (problem is not null)
        {
            // The leader may have changed.
            await _client.Metadata.RefreshAsync().ConfigureAwait(false);
            await BackOffAsync().ConfigureAwait(false);
        }

        Post(now =>
        {
            brokerQueue.IsConnecting = false;
            brokerQueue.Connection = connection;
            if (problem is null)
                return;
            foreach (var queue in brokerQueue.Partitions)
                queue.RecordProblem(problem);
            Reroute(brokerQueue, now);
        });
    }

    /// <summary>
    /// Queues a finished request, to be handled no later than the next <see cref="Continue"/>. Thread-safe.
    /// </summary>
    internal void EnqueueCompleted(ProduceExchange exchange) => _completed.Enqueue(exchange);

    /// <summary>Handles finished requests and sends the batches that become ready.</summary>
    public void Continue(bool mayRunUserCode) => RunInline(mayRunUserCode);

    private void HandleCompleted(ProduceExchange exchange, long now)
    {
        var brokerQueue = exchange.BrokerQueue;
        brokerQueue.InFlight--;
        exchange.Transaction?.Requests.Remove();
        var isOutdated = exchange.Failure is not null;
        for (var i = 0; i < exchange.Batches.Count; i++)
        {
            var (queue, batch) = exchange.Batches[i];
            var (problem, baseOffset) = exchange.ResultOf(i);

            // An authentication failure closes the connection, but reveals nothing about the batch's outcome.
            var outcome = problem.Remedy is null
                ? ProduceErrorClassifier.Of(problem.Code)
                : BatchAttemptOutcome.Unknown;
            if (outcome == BatchAttemptOutcome.Unknown && !exchange.MayHaveArrived)
                outcome = BatchAttemptOutcome.Retriable;
            if (outcome == BatchAttemptOutcome.OutOfOrder && exchange.Transaction is not null)
                outcome = BatchAttemptOutcome.Rejected;
            if (outcome == BatchAttemptOutcome.Written)
            {
                if (!batch.IsCompleted)
                    ProducerTelemetry.RecordBatchResult(
                        queue.Partition,
                        batch.Count,
                        _time.GetElapsedTime(batch.OpenedAt, now),
                        ErrorCode.None
                    );
                queue.OnWritten(batch, baseOffset, now);
            }
            else if (queue.OnNotWritten(batch, outcome, problem, now))
                SplitOrFail(queue, batch, problem, now);
            isOutdated |= problem.Code.RefreshesMetadata();
            Route(queue, now);
        }

        if (isOutdated)
            _ = _client.Metadata.RefreshAsync();

        // Do not reuse a slow request, because its LeaderChangeDetector may still be enumerating the request's
        // partitions.
        if (exchange.HasResponse && _time.GetTimestamp() - exchange.SentAt < _graceTicks)
            brokerQueue.ReturnExchange(exchange);
    }

    /// <summary>
    /// Returns true if a batch fits the request size limit. Otherwise rejects it, or requeues it until the leader's
    /// limit is known.
    /// </summary>
    private bool CheckSize(BrokerSendQueue brokerQueue, PartitionBatchQueue queue, ProducerBatch batch, long now)
    {
        if (batch.SealedBytes <= (_settings.RequestBytesMax ?? _settings.UncheckedBytesMax))
            return true;
        var limit = _settings.RequestBytesMax ?? brokerQueue.RequestLimit.Find(_client, brokerQueue.Connection);
        if (batch.SealedBytes <= limit)
            return true;
        var name = _settings.RequestBytesMax is null ? $"the broker's {RequestLimit.ConfigName}" : "RequestBytesMax";
        var (outcome, problem) = limit is null
            ? (
                BatchAttemptOutcome.Retriable,
                new Problem(
                    ErrorCode.RequestTimedOut,
                    brokerQueue.Address.ToString(),
                    $"The batch is waiting for the lookup of {name}."
                )
            )
            : (
                BatchAttemptOutcome.Rejected,
                new Problem(
                    ErrorCode.MessageTooLarge,
                    Detail: $"The batch has {batch.SealedBytes} bytes, and {name} is {limit}."
                )
            );
        if (queue.OnNotWritten(batch, outcome, problem, now))
            SplitOrFail(queue, batch, problem, now);
        return false;
    }

    /// <summary>
    /// Handles a rejected batch. Splits it on record-level errors, so that only the offending record fails.
    /// </summary>
    private void SplitOrFail(PartitionBatchQueue queue, ProducerBatch batch, Problem problem, long now)
    {
        if (batch.Count > 1 && ProduceErrorClassifier.IsRecordError(problem.Code))
        {
            queue.Replace(batch, batch.Split(_settings.Batches, _client.Services.Frames), now);
            return;
        }

        if (batch.IsSplitWithUnknownOutcome && problem.Code == ErrorCode.OutOfOrderSequenceNumber)
            problem = PartitionBatchQueue.UnknownOutcome;
        var elapsed = _time.GetElapsedTime(batch.OpenedAt, now);
        var failure = new RaftLogException($"Sending to {queue.Partition}", problem, elapsed);
        if (!batch.IsCompleted)
        {
            ProducerTelemetry.RecordBatchResult(queue.Partition, batch.Count, elapsed, problem.Code);
            Report(batch, failure);
        }

        queue.Fail(batch, failure, now, Report);
    }

    internal static Problem ProblemOf(Exception e) =>
        e is CallFailedException call ? call.Problem : new Problem(ErrorCode.NetworkException, null, e.Message, e);

    private Task BackOffAsync() => Task.Delay(_client.Options.RetryBackoff, _time, CancellationToken.None);
}
