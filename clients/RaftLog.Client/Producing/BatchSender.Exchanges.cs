using RaftLog.Client.Connections;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Producing;

/// <summary>Broker I/O. Async results are posted back to the pump as messages.</summary>
internal sealed partial class BatchSender
{
    private void AskForId()
    {
        if (_isAskingForId) return;
        _isAskingForId = true;
        _ = AskForIdAsync();
    }

    private async Task AskForIdAsync()
    {
        var id = -1L;
        var problem = new Problem(ErrorCode.None);
        try
        {
            var request = new InitProducerIdRequest { TransactionTimeoutMs = int.MaxValue };
            using var answer = await _client.Probes.AskAnyAsync<InitProducerIdRequest, InitProducerIdResponse>(
                _client.Metadata.View, request, CancellationToken.None).ConfigureAwait(false);
            if (answer.Body.ErrorCode == ErrorCode.None) id = answer.Body.ProducerId;
            problem = new Problem(answer.Body.ErrorCode);
        }
        catch (Exception e)
        {
            problem = ProblemOf(e);
        }

        if (id < 0) await PauseAsync().ConfigureAwait(false);
        Post(_ =>
        {
            _isAskingForId = false;
            _producerId = id;
            if (id >= 0) return;
            foreach (var line in _lines) line.Note(problem);
        });
    }

    /// <summary>Treats a topic that was deleted like a new one: a broker creates it, or its records fail.</summary>
    private async Task FindMissingTopicAsync(string topic)
    {
        var lookup = _client.Metadata.GetTopicAsync(topic, mayCreate: true, CancellationToken.None, _settings.DeliveryTimeout).AsTask();
        await ((Task)lookup).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var failure = lookup.Exception?.InnerException as RaftLogException;
        Post(now =>
        {
            if (failure is { ErrorCode: ErrorCode.UnknownTopicOrPartition })
            {
                var problem = new Problem(failure.ErrorCode, Detail: $"Topic {topic} was deleted.", Remedy: "Create the topic again.");
                foreach (var line in _lines.Where(l => l.Partition.Topic == topic && !l.IsEmpty)) line.Note(problem);
                Sweep(now); // closes the open batches; the second sweep fails them
                Sweep(now);
            }

            _missingTopics.Remove(topic);
        });
    }

    private void Connect(BrokerSendQueue lane)
    {
        if (lane.IsConnecting) return;
        lane.IsConnecting = true;
        _ = ConnectAsync(lane);
    }

    private async Task ConnectAsync(BrokerSendQueue lane)
    {
        BrokerConnection? connection = null;
        Problem? problem = null;
        try
        {
            connection = await _connections.GetAsync(lane.Address, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            problem = ProblemOf(e);
        }

        if (problem is not null)
        {
            // The leader may have changed.
            await _client.Metadata.RenewAsync().ConfigureAwait(false);
            await PauseAsync().ConfigureAwait(false);
        }

        Post(now =>
        {
            lane.IsConnecting = false;
            lane.Connection = connection;
            if (problem is null) return;
            foreach (var line in lane.Lines) line.Note(problem);
            Reroute(lane, now);
        });
    }

    /// <summary>Queues a finished request, to be handled no later than the next <see cref="Begin"/>. Thread-safe.</summary>
    internal void Note(ProduceExchange exchange) => _settled.Enqueue(exchange);

    /// <summary>Handles finished requests and sends the batches that become ready.</summary>
    public void Begin(bool mayRunPrograms) => RunHere(mayRunPrograms);

    private void Settle(ProduceExchange exchange, long now)
    {
        var lane = exchange.Lane;
        lane.UnderWay--;
        exchange.Transaction?.Requests.Remove();
        var isOutdated = exchange.Failure is not null;
        for (var i = 0; i < exchange.Batches.Count; i++)
        {
            var (line, batch) = exchange.Batches[i];
            var (problem, baseOffset) = exchange.ResultOf(i);

            // An authentication failure closes the connection, but reveals nothing about the batch's outcome.
            var verdict = problem.Remedy is null ? ProduceErrorClassifier.Of(problem.Code) : BatchAttemptOutcome.Unknown;
            if (verdict == BatchAttemptOutcome.Unknown && !exchange.MayHaveArrived) verdict = BatchAttemptOutcome.NotNow;
            if (verdict == BatchAttemptOutcome.OutOfOrder && exchange.Transaction is not null) verdict = BatchAttemptOutcome.Refused;
            if (verdict == BatchAttemptOutcome.Written)
            {
                if (!batch.IsOver) ProducerTelemetry.Ended(line.Partition, batch.Count, _time.GetElapsedTime(batch.OpenedAt, now), ErrorCode.None);
                line.Written(batch, baseOffset, now);
            }
            else if (line.NotWritten(batch, verdict, problem, now)) Refuse(line, batch, problem, now);
            isOutdated |= problem.Code.RefreshesMetadata();
            Look(line, now);
        }

        if (isOutdated) _ = _client.Metadata.RenewAsync();

        // Do not reuse a slow request, because its LeaderChanges may still be enumerating its partitions.
        if (exchange.IsAnswered && _time.GetTimestamp() - exchange.SentAt < _graceTicks) lane.Put(exchange);
    }

    /// <summary>
    /// Returns true if a batch fits the request size limit. Otherwise rejects it, or requeues it until the leader's limit is known.
    /// </summary>
    private bool CheckSize(BrokerSendQueue lane, PartitionBatchQueue line, ProducerBatch batch, long now)
    {
        if (batch.SealedBytes <= (_settings.RequestBytesMax ?? _settings.UncheckedBytesMax)) return true;
        var limit = _settings.RequestBytesMax ?? lane.RequestLimit.Find(_client, lane.Connection);
        if (batch.SealedBytes <= limit) return true;
        var name = _settings.RequestBytesMax is null ? $"the broker's {RequestLimit.ConfigName}" : "RequestBytesMax";
        var (verdict, problem) = limit is null
            ? (BatchAttemptOutcome.NotNow, new Problem(ErrorCode.RequestTimedOut, lane.Address.ToString(), $"The batch is waiting for the lookup of {name}."))
            : (BatchAttemptOutcome.Refused, new Problem(ErrorCode.MessageTooLarge, Detail: $"The batch has {batch.SealedBytes} bytes, and {name} is {limit}."));
        if (line.NotWritten(batch, verdict, problem, now)) Refuse(line, batch, problem, now);
        return false;
    }

    /// <summary>Handles a rejected batch. Splits it on record-level errors, so that only the offending record fails.</summary>
    private void Refuse(PartitionBatchQueue line, ProducerBatch batch, Problem problem, long now)
    {
        if (batch.Count > 1 && ProduceErrorClassifier.IsAboutRecords(problem.Code))
        {
            line.Replace(batch, batch.Halve(_settings.Batches, _client.Services.Frames), now);
            return;
        }

        if (batch.IsPartInDoubt && problem.Code == ErrorCode.OutOfOrderSequenceNumber) problem = PartitionBatchQueue.InDoubt;
        var elapsed = _time.GetElapsedTime(batch.OpenedAt, now);
        var failure = new RaftLogException($"Sending to {line.Partition}", problem, elapsed);
        if (!batch.IsOver)
        {
            ProducerTelemetry.Ended(line.Partition, batch.Count, elapsed, problem.Code);
            Report(batch, failure);
        }

        line.Fail(batch, failure, now, Report);
    }

    internal static Problem ProblemOf(Exception e) => e is CallFailedException call ? call.Problem : new Problem(ErrorCode.NetworkException, null, e.Message, e);

    private Task PauseAsync() => Task.Delay(_client.Options.RetryBackoff, _time, CancellationToken.None);
}
