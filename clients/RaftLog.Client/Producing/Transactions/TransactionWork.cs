using RaftLog.Client.Consuming;
using RaftLog.Client.Serialization;

namespace RaftLog.Client.Producing.Transactions;

/// <summary>
/// Tracks one transaction's records, offsets and pending requests. <see cref="TransactionSession"/> commits or aborts
/// it. Thread-safe.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// Each application call is either rejected or awaited before the transaction ends, so nothing leaks into the next
/// transaction.
/// </item>
/// <item>
/// A failure is recorded before any caller sees it, so a commit that finds no failure includes all the records.
/// </item>
/// <item>After a failure nothing more is sent.</item>
/// </list>
/// </remarks>
internal sealed class TransactionWork(TransactionCalls calls, ProducerIdentity identity, RecordAccumulator records)
{
    private readonly Lock _gate = new();
    private readonly List<BatchClaims> _claims = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RaftLogException? _failure;
    private volatile TransactionOutcome _outcome;
    private volatile bool _hasSent;

    internal string Id => calls.Id;

    internal ProducerIdentity Identity => identity;

    internal RecordAccumulator Records => records;

    internal TransactionOutcome Outcome => _outcome;

    /// <summary>True if the transaction was aborted or disposed without a commit request.</summary>
    internal bool IsAbandoned { get; private set; }

    /// <summary>The failure that prevents the commit, or null.</summary>
    internal RaftLogException? Failure => Volatile.Read(ref _failure);

    /// <summary>False until a request for this transaction may have been sent.</summary>
    internal bool HasSent => _hasSent;

    /// <summary>Counts submitted records that are not in a batch yet.</summary>
    internal PendingCounter Admissions { get; } = new();

    internal PendingCounter Requests { get; } = new();

    /// <summary>The partitions added to the transaction at the coordinator. Accessed only by the sender.</summary>
    internal HashSet<TopicPartition> AddedPartitions { get; } = [];

    /// <summary>
    /// Completes when <see cref="Outcome"/> is final and the coordinator requests have finished. Never fails.
    /// </summary>
    internal Task Ended => _ended.Task;

    /// <summary>Marks the transaction as failed. Only the first failure is kept.</summary>
    internal void Fail(Exception reason)
    {
        var failure =
            reason as RaftLogException
            ?? new RaftLogException(
                $"A transaction of {Id}",
                new Problem(ErrorCode.TransactionAbortable, null, reason.Message, reason),
                TimeSpan.Zero
            );
        Interlocked.CompareExchange(ref _failure, failure, null);
    }

    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    /// <exception cref="RaftLogException">The transaction has failed.</exception>
    internal void ThrowUnlessOpen()
    {
        if (_outcome != TransactionOutcome.Open)
            throw new InvalidOperationException("This transaction has ended. Begin another one.");
        if (Failure is { } failure)
            throw failure.Copy();
    }

    /// <inheritdoc cref="RecordAccumulator.AddAsync"/>
    internal async ValueTask<Delivery> AddAsync(
        string topic,
        SerializedRecord record,
        RecordOptions options,
        PendingSend? send,
        CancellationToken ct
    )
    {
        Enter(Admissions);
        try
        {
            return await records.AddAsync(topic, record, options, send, ct).ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (Failure is { } failure)
        {
            // The transaction was aborted while the record waited for metadata or memory.
            throw failure.Copy();
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
        finally
        {
            Admissions.Remove();
        }
    }

    /// <summary>Counts a new request. The caller removes it from <see cref="Requests"/> when it finishes.</summary>
    internal void BeginRequest()
    {
        _hasSent = true;
        Requests.Add();
    }

    /// <summary>
    /// Sends AddPartitionsToTxn before the first write to these partitions. Sets <see cref="Failure"/> instead of
    /// throwing.
    /// </summary>
    internal async Task AddPartitionsAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        BeginRequest();
        await RequestAsync(() => calls.AddPartitionsAsync(this, partitions))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Adds a batch's end offset, and registers its consumer to be notified of the outcome.</summary>
    internal async Task SendOffsetsAsync(BatchOrigin batch, CancellationToken ct)
    {
        Enter(Requests);
        await RequestAsync(async () =>
            {
                if (!batch.Flow.Offsets.IsTransactional)
                    throw new InvalidOperationException(
                        "This consumer would commit a batch's offsets even if its transaction fails. Set its AckMode to Transactional."
                    );
                lock (_gate)
                {
                    batch.Claims.Claim(this, batch);
                    _claims.Add(batch.Claims);
                }

                await batch.Flow.CommitStartsAsync(ct).ConfigureAwait(false);
                await CommitOffsetsAsync(batch.Flow.Offsets, [(batch.Claims.Partition, batch.End)], ct)
                    .ConfigureAwait(false);
            })
            .ConfigureAwait(false);
    }

    /// <summary>Adds offsets that the caller tracks itself.</summary>
    internal async Task SendOffsetsAsync(
        GroupOffsets group,
        IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets,
        CancellationToken ct
    )
    {
        Enter(Requests);
        await RequestAsync(() => CommitOffsetsAsync(group, offsets, ct)).ConfigureAwait(false);
    }

    /// <summary>Stops accepting calls. Returns false if already closed.</summary>
    internal bool TryClose(bool commits)
    {
        lock (_gate)
        {
            if (_outcome != TransactionOutcome.Open)
                return false;
            IsAbandoned = !commits;
            _outcome = commits ? TransactionOutcome.Unknown : TransactionOutcome.Aborted;
            return true;
        }
    }

    /// <summary>Sets the final outcome and notifies the consumers.</summary>
    internal void SetOutcome(TransactionOutcome outcome)
    {
        lock (_gate)
        {
            foreach (var claims in _claims)
                claims.Release(this, outcome);
            _claims.Clear();
            _outcome = outcome;
        }
    }

    internal void Finish() => _ended.SetResult();

    private void Enter(PendingCounter counter)
    {
        lock (_gate)
        {
            ThrowUnlessOpen();
            counter.Add();
        }
    }

    private Task CommitOffsetsAsync(
        GroupOffsets group,
        IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets,
        CancellationToken ct
    )
    {
        // A commit usually follows, so flush the records in parallel.
        _ = records.WaitForResultsAsync(CancellationToken.None);
        _hasSent = true;
        return calls.CommitOffsetsAsync(this, group, offsets, ct);
    }

    /// <summary>Runs a request that the caller has already counted in <see cref="Requests"/>.</summary>
    private async Task RequestAsync(Func<Task> request)
    {
        try
        {
            await request().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
        finally
        {
            Requests.Remove();
        }
    }
}
