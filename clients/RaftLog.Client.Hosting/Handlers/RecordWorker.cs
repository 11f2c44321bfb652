using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Processing;
using RawRecord = RaftLog.Client.ConsumedRecord<byte[], byte[]>;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Runs a handler on one record until it succeeds, the record is copied to a retry topic or the dead-letter topic, or a
/// <see cref="RetryRule"/> skips it. Only then does the record count as processed.
/// </summary>
internal sealed class RecordWorker<TKey, TValue>(GroupHandler<TKey, TValue> handler, RetryStage stage)
{
    private int _unreadable;
    private int _hasLoggedOtherGroup;

    internal required Consumer<byte[], byte[]> Consumer { get; init; }

    internal required RecordProcessor<TKey, TValue> Processor { get; init; }

    /// <summary>Commits the output and dead letters of an exactly-once handler; null for other handlers.</summary>
    internal required OutputCommitter? Committer { get; init; }

    /// <summary>Null for a handler without an inbox.</summary>
    internal required IProgressStore? Progress { get; init; }

    internal required FailedRecords FailedRecords { get; init; }

    internal required TimeProvider Time { get; init; }

    /// <summary>Cancelled when the application's shutdown timeout expires.</summary>
    internal required CancellationToken ShutdownTimeout { get; init; }

    internal RetryStage Stage => stage;

    private HandlerOptions<TKey, TValue> Options => handler.Options;

    private HandlerStatus Status => handler.Status;

    private ILogger Log => handler.Log;

    /// <param name="record">The record.</param>
    /// <param name="waiter">Waits between attempts.</param>
    /// <param name="stopping">
    /// Cancelled when consumption stops, for example at shutdown. A failure then ends the attempts.
    /// </param>
    /// <exception cref="OperationCanceledException">The record was not processed.</exception>
    internal async ValueTask HandleAsync(RawRecord record, IRetryWaiter waiter, CancellationToken stopping)
    {
        if (stage.Source is not null || Committer is { IsBehind: true })
        {
            using var stopOrRevoke = StopOrRevoke(record, stopping);
            await WaitUntilDueAsync(record.Timestamp, stopOrRevoke.Token).ConfigureAwait(false);
            if (Committer is not null)
                await Committer.CatchUpAsync(stopOrRevoke.Token).ConfigureAwait(false);
        }

        if (await TryAsync(record, attempt: 1, stopping).ConfigureAwait(false) is { } failure)
            await RetryAsync(record, failure, waiter, stopping).ConfigureAwait(false);
        Status.ClearConsumeFailure();
    }

    /// <summary>Waits for the delay of a retry topic.</summary>
    internal Task WaitUntilDueAsync(DateTimeOffset timestamp, CancellationToken ct) =>
        stage.DelayOf(timestamp, Time.GetUtcNow()) is var delay && delay > TimeSpan.Zero
            ? Task.Delay(delay, Time, ct)
            : Task.CompletedTask;

    /// <summary>
    /// Returns a record as it was in the handler's own topic. A retry of another group is reported but still processed,
    /// because that group may be this handler's former group.
    /// </summary>
    internal RawRecord OriginalOf(in RawRecord record)
    {
        if (stage.Source is not { } retry)
            return record;
        if (record.Headers.GetText(DeadLetterHeaders.Group) is { } group && group != Options.GroupId)
        {
            var problem =
                $"retry topic {retry.Topic} has failed records of group {group}, which this handler processes too. Give each group its own retry topics";
            Status.SetPartialFailure(problem, isOver: static () => false);
            if (Interlocked.Exchange(ref _hasLoggedOtherGroup, 1) == 0)
                HandlerLog.SetupProblem(Log, Status.Handler, problem);
        }

        return FailedRecords.OriginalOf(record);
    }

    /// <summary>Makes one attempt. The token cancels only the wait for another call of a batch handler.</summary>
    /// <returns>Null on success.</returns>
    internal async ValueTask<Failure?> TryAsync(RawRecord record, int attempt, CancellationToken stopOrRevoke)
    {
        var (batchLock, original) = (handler.Batching is null ? null : handler.BatchLock, OriginalOf(record));
        if (batchLock is not null)
            await batchLock.WaitAsync(stopOrRevoke).ConfigureAwait(false);
        try
        {
            return await Processor.TryAsync(original, CallAsync, ShutdownTimeout).ConfigureAwait(false);
        }
        finally
        {
            batchLock?.Release();
        }

        async ValueTask CallAsync(ConsumedRecord<TKey, TValue> typed, CancellationToken ct)
        {
            var output = await handler
                .Pipeline.RunAsync(Processor, handler.Call, typed, typed, original, attempt, Progress, ct)
                .ConfigureAwait(false);
            Committer?.Put(record, output);
        }
    }

    /// <summary>Continues after a failed first attempt, until the record is done.</summary>
    internal async Task RetryAsync(RawRecord record, Failure failure, IRetryWaiter waiter, CancellationToken stopping)
    {
        using var stopOrRevoke = StopOrRevoke(record, stopping);
        var (partition, ct) = (new TopicPartition(record.Topic, record.Partition), stopOrRevoke.Token);

        // Each rule counts its own failures, so that an outage does not use up the attempts for other exceptions.
        var retries = new Dictionary<RetryRule, (int Failures, Backoff Pauses)>();
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                // The failure may be an effect of the shutdown, so the record's next owner decides.
                ct.ThrowIfCancellationRequested();
                var rule = FindRule(failure);
                if (!retries.TryGetValue(rule, out var retry))
                    retry.Pauses = CreateBackoff(rule);
                retry.Failures++;
                retries[rule] = retry;
                var isExhausted = retry.Failures >= (rule.AttemptsMax ?? Options.AttemptsMax);
                if (isExhausted && await TryGiveUpAsync(record, failure, rule, attempt, waiter).ConfigureAwait(false))
                    return;
                HandlerLog.TriesAgain(Log, failure.Reason, Status.Handler, partition, record.Offset, attempt);
                await waiter.WaitAsync(retry.Pauses.Next(), isStalled: isExhausted).ConfigureAwait(false);
                if (await TryAsync(record, attempt + 1, ct).ConfigureAwait(false) is not { } next)
                    return;
                failure = next;
            }
        }
        finally
        {
            Status.ClearStalled(partition, record.Offset);
        }
    }

    private CancellationTokenSource StopOrRevoke(in RawRecord record, CancellationToken stopping) =>
        CancellationTokenSource.CreateLinkedTokenSource(stopping, Consumer.EndTokenOf(record));

    private Backoff CreateBackoff(RetryRule rule)
    {
        var (first, max) = rule.BackoffWith(Options.RetryBackoff, Options.RetryBackoffMax);
        return new Backoff(first, max);
    }

    private RetryRule FindRule(Failure failure)
    {
        for (var i = 0; i < Options.RetryRules.Count; i++)
        {
            try
            {
                if (Options.RetryRules[i].Matches(failure))
                    return Options.RetryRules[i];
            }
            catch (Exception e)
            {
                // Error boundary: as in a C# exception filter, a predicate that throws does not match.
                HandlerLog.PredicateFailed(Log, e, Status.Handler, i);
            }
        }

        return RetryRule.DefaultFor(failure);
    }

    /// <summary>Applies a rule whose attempts are used up.</summary>
    /// <returns>False if the record must be retried. It is then reported as stalled.</returns>
    private async Task<bool> TryGiveUpAsync(
        RawRecord record,
        Failure failure,
        RetryRule rule,
        int attempt,
        IRetryWaiter waiter
    )
    {
        var (partition, reason) = (new TopicPartition(record.Topic, record.Partition), failure.Reason);
        var retryTopic = rule.UsesRetryTopics && failure.Kind != FailureKind.Malformed ? stage.Next?.Topic : null;
        var topic = rule.FinalAction == FinalAction.DeadLetter ? retryTopic ?? Options.DeadLetterTopic : null;
        if (FindObstacle(failure, attempt, topic is not null || rule.FinalAction == FinalAction.Skip) is { } obstacle)
        {
            Status.SetStalled(partition, record.Offset, obstacle);
            return false;
        }

        handler.Pipeline.ThrowIfDisposed();
        if (topic is null)
        {
            Committer?.Put(record, []); // replaces the output of an earlier delivery
            HandlerLog.Skipped(Log, reason, Status.Handler, partition, record.Offset, attempt);
            return true;
        }

        var copy = FailedRecords.CopyOf(record, topic, reason, attempt);
        await WriteAsync(record, copy, waiter).ConfigureAwait(false);
        if (retryTopic is null && Committer is null)
        {
            FailedRecords.CountDeadLetter(copy);
            await handler.AfterFirstDeadLetter.Value.ConfigureAwait(false);
        }

        if (retryTopic is not null)
            HandlerLog.MovesToRetryTopic(Log, reason, Status.Handler, partition, record.Offset, attempt, topic);
        else if (Committer is not null)
            HandlerLog.BecomesDeadLetter(Log, reason, Status.Handler, partition, record.Offset, topic);
        else
            HandlerLog.IsDeadLetter(Log, reason, Status.Handler, partition, record.Offset, attempt, topic);
        return true;
    }

    /// <summary>Returns the reason that a record cannot be given up; null if it can.</summary>
    private string? FindObstacle(Failure failure, int attempt, bool hasFinalAction)
    {
        if (!hasFinalAction)
            return failure.IsTransient ? failure.StallReason : $"failed {attempt} times: {failure.Reason.Message}";

        // A wrong type would otherwise discard the whole topic.
        return
            failure.Kind != FailureKind.Handler
            && !Processor.HasDeserialized
            && Interlocked.Increment(ref _unreadable) > Options.UnreadableMax
            ? $"cannot be deserialized, like every record before it. Check the handler's types and deserializers. {failure.Reason.Message}"
            : null;
    }

    /// <summary>Writes a failed record's copy, or adds it to the transaction that commits the record.</summary>
    private async Task WriteAsync(RawRecord record, OutputRecord copy, IRetryWaiter waiter)
    {
        if (Committer is not null)
        {
            Committer.Put(record, [copy], isDeadLetter: true);
            return;
        }

        var partition = new TopicPartition(record.Topic, record.Partition);
        var backoff = new Backoff(Options.RetryBackoff, Options.RetryBackoffMax);
        while (true)
        {
            try
            {
                await FailedRecords.WriteAsync(copy, ShutdownTimeout).ConfigureAwait(false);
                return;
            }
            catch (RaftLogException e)
            {
                Status.SetStalled(partition, record.Offset, $"cannot be written to {copy.Topic}: {e.Message}");
                HandlerLog.CannotBury(Log, e, Status.Handler, partition, record.Offset, copy.Topic);
                await waiter.WaitAsync(backoff.Next(), isStalled: true).ConfigureAwait(false);
            }
        }
    }
}
