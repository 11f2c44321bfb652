using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Runs a handler on one record until it succeeds, the record is dead-lettered, or a <see cref="RetryRule"/> skips it.
/// Only then does the record count as processed.
/// </summary>
internal sealed class RecordWorker<TKey, TValue>
{
    private volatile bool _hasDeserialized;
    private int _unreadable;

    internal required Consumer<byte[], byte[]> Consumer { get; init; }

    internal required HandlerCall<ConsumedRecord<TKey, TValue>> Call { get; init; }

    internal required HandlerPipeline Pipeline { get; init; }

    /// <summary>Commits the output and dead letters of an exactly-once handler; null for other handlers.</summary>
    internal required OutputCommitter? Committer { get; init; }

    internal required IDeserializer<TKey> Keys { get; init; }

    internal required IDeserializer<TValue> Values { get; init; }

    internal required HandlerOptions<TKey, TValue> Options { get; init; }

    internal required DeadLetters? DeadLetters { get; init; }

    internal required IServiceScopeFactory Scopes { get; init; }

    internal required HandlerStatus Status { get; init; }

    internal required ConsumerTelemetry Telemetry { get; init; }

    internal required TimeProvider Time { get; init; }

    internal required ILogger Log { get; init; }

    /// <summary>
    /// Held during each attempt of a batch handler, which gets one call at a time; null for other handlers.
    /// </summary>
    internal required SemaphoreSlim? HandlerLock { get; init; }

    /// <summary>Cancelled when the application's shutdown timeout expires.</summary>
    internal required CancellationToken ShutdownTimeout { get; init; }

    /// <param name="record">The record.</param>
    /// <param name="stopping">
    /// Cancelled when consumption stops, for example at shutdown. Prevents further attempts.
    /// </param>
    /// <exception cref="OperationCanceledException">The record was not processed.</exception>
    internal async ValueTask HandleAsync(ConsumedRecord<byte[], byte[]> record, CancellationToken stopping)
    {
        if (Committer is { IsBehind: true })
        {
            using var stopOrRevoke = CancellationTokenSource.CreateLinkedTokenSource(
                stopping,
                Consumer.EndTokenOf(record)
            );
            await Committer.CatchUpAsync(stopOrRevoke.Token).ConfigureAwait(false);
        }

        if (await TryAsync(record, attempt: 1, stopping).ConfigureAwait(false) is { } failure)
            await RetryAsync(record, failure, stopping).ConfigureAwait(false);
        Status.ClearConsumeFailure();
    }

    /// <summary>Continues after a failed first attempt, until the record is done.</summary>
    internal async Task RetryAsync(
        ConsumedRecord<byte[], byte[]> record,
        HandlerFailure failure,
        CancellationToken stopping
    )
    {
        using var stopOrRevoke = CancellationTokenSource.CreateLinkedTokenSource(stopping, Consumer.EndTokenOf(record));
        var partition = new TopicPartition(record.Topic, record.Partition);

        // Each rule counts its own failures, so that an outage does not use up the attempts for other exceptions.
        var retries = new Dictionary<RetryRule, (int Failures, Backoff Pauses)>();
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var rule = FindRule(failure);
                if (!retries.TryGetValue(rule, out var retry))
                    retry.Pauses = CreateBackoff(rule);
                retry.Failures++;
                retries[rule] = retry;
                if (retry.Failures >= (rule.AttemptsMax ?? Options.AttemptsMax))
                {
                    var givesUp =
                        rule.FinalAction == FinalAction.Skip
                        || (rule.FinalAction == FinalAction.DeadLetter && DeadLetters is not null);
                    if (givesUp && MayGiveUp(failure))
                    {
                        // Throws if the application was disposed without being stopped. Every attempt fails in that
                        // state, so the record is not at fault.
                        Scopes.CreateScope().Dispose();
                        if (rule.FinalAction == FinalAction.Skip)
                            Skip(record, failure.Reason, attempt);
                        else
                            await DeadLetterAsync(record, failure.Reason, attempt, stopOrRevoke.Token)
                                .ConfigureAwait(false);
                        return;
                    }

                    Status.SetStalled(
                        partition,
                        record.Offset,
                        givesUp
                            ? $"cannot be deserialized, like every record before it. Check the handler's types and deserializers. {failure.Reason.Message}"
                            : $"failed {attempt} times: {failure.Reason.Message}"
                    );
                }

                HandlerLog.TriesAgain(Log, failure.Reason, Status.Handler, partition, record.Offset, attempt);
                await Task.Delay(retry.Pauses.Next(), Time, stopOrRevoke.Token).ConfigureAwait(false);
                if (await TryAsync(record, attempt + 1, stopOrRevoke.Token).ConfigureAwait(false) is not { } next)
                    return;
                failure = next;
            }
        }
        finally
        {
            Status.ClearStalled(partition, record.Offset);
        }
    }

    private Backoff CreateBackoff(RetryRule rule)
    {
        var (first, max) = rule.BackoffWith(Options.RetryBackoff, Options.RetryBackoffMax);
        return new Backoff(first, max);
    }

    private RetryRule FindRule(HandlerFailure failure)
    {
        for (var i = 0; i < Options.RetryRules.Count; i++)
        {
            try
            {
                if (Options.RetryRules[i].Matches(failure.Reason))
                    return Options.RetryRules[i];
            }
            catch (Exception e)
            {
                // Error boundary: as in a C# exception filter, a predicate that throws does not match.
                HandlerLog.PredicateFailed(Log, e, Status.Handler, i);
            }
        }

        return failure.IsDeserialization ? RetryRule.Unreadable : RetryRule.Default;
    }

    /// <summary>
    /// Returns false once UnreadableMax is exceeded and no record has deserialized yet. A wrong type would otherwise
    /// discard the whole topic.
    /// </summary>
    private bool MayGiveUp(HandlerFailure failure) =>
        !failure.IsDeserialization
        || _hasDeserialized
        || Interlocked.Increment(ref _unreadable) <= Options.UnreadableMax;

    private void Skip(in ConsumedRecord<byte[], byte[]> record, Exception reason, int attempt)
    {
        Committer?.Put(record, []); // replaces the output of an earlier delivery
        HandlerLog.Skipped(
            Log,
            reason,
            Status.Handler,
            new TopicPartition(record.Topic, record.Partition),
            record.Offset,
            attempt
        );
    }

    private async Task DeadLetterAsync(
        ConsumedRecord<byte[], byte[]> record,
        Exception reason,
        int attempt,
        CancellationToken stopOrRevoke
    )
    {
        var partition = new TopicPartition(record.Topic, record.Partition);
        if (Committer is not null)
        {
            // DeadLetters is not null: the caller has checked it.
            Committer.Put(record, [DeadLetters!.Of(record, reason, attempt)], isDeadLetter: true);
            HandlerLog.BecomesDeadLetter(Log, reason, Status.Handler, partition, record.Offset, DeadLetters.Topic);
            return;
        }

        var backoff = new Backoff(Options.RetryBackoff, Options.RetryBackoffMax);
        while (true)
        {
            try
            {
                // DeadLetters is not null: the caller has checked it.
                await DeadLetters!.WriteAsync(record, reason, attempt, ShutdownTimeout).ConfigureAwait(false);
                HandlerLog.IsDeadLetter(
                    Log,
                    reason,
                    Status.Handler,
                    partition,
                    record.Offset,
                    attempt,
                    DeadLetters.Topic
                );
                return;
            }
            catch (RaftLogException e)
            {
                Status.SetStalled(partition, record.Offset, $"cannot be written to {DeadLetters!.Topic}: {e.Message}");
                HandlerLog.CannotBury(Log, e, Status.Handler, partition, record.Offset, DeadLetters.Topic);
                await Task.Delay(backoff.Next(), Time, stopOrRevoke).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Makes one attempt. The token cancels only the wait for <see cref="HandlerLock"/>.</summary>
    /// <returns>Null on success.</returns>
    internal async ValueTask<HandlerFailure?> TryAsync(
        ConsumedRecord<byte[], byte[]> record,
        int attempt,
        CancellationToken stopOrRevoke
    )
    {
        if (HandlerLock is not null)
            await HandlerLock.WaitAsync(stopOrRevoke).ConfigureAwait(false);
        var isDeserialized = false;
        Status.BeginProcessing(record);
        try
        {
            var typed = await DeserializeAsync(record).ConfigureAwait(false);
            isDeserialized = true;
            await Telemetry
                .ProcessAsync((read, ct) => HandleInScopeAsync(record, read, attempt, ct), typed, ShutdownTimeout)
                .ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (ShutdownTimeout.IsCancellationRequested)
        {
            throw;
        }
        catch (Exception e)
        {
            // Error boundary: any application exception counts as a failure of this record.
            return new HandlerFailure(e, IsDeserialization: !isDeserialized && !TransientFailure.IsCauseOf(e));
        }
        finally
        {
            Status.EndProcessing(record);
            HandlerLock?.Release();
        }
    }

    private async ValueTask HandleInScopeAsync(
        ConsumedRecord<byte[], byte[]> source,
        ConsumedRecord<TKey, TValue> record,
        int attempt,
        CancellationToken ct
    )
    {
        var scope = Scopes.CreateAsyncScope();
        IReadOnlyList<OutputRecord> output;
        await using (scope.ConfigureAwait(false))
        {
            var services = scope.ServiceProvider;
            var call = Pipeline.IsEmpty
                ? Call(services, record, ct)
                : Pipeline.RunAsync(services, Call, record, [record], attempt, ct);
            output = await call.ConfigureAwait(false);
        }

        Committer?.Put(source, output);
    }

    internal async ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(ConsumedRecord<byte[], byte[]> record)
    {
        var typed = await RawRecords.DeserializeAsync(record, Keys, Values, ShutdownTimeout).ConfigureAwait(false);
        // A tombstone does not show that the value type is right, because null fits any type.
        if (!record.IsTombstone)
            _hasDeserialized = true;
        return typed;
    }
}
