using RaftLog.Client.Connections;

namespace RaftLog.Client.Producing.Transactions;

/// <summary>
/// Runs one producer's transactions in sequence. A commit or abort runs in the background and callers only wait for it,
/// so cancellation or a timeout never leaves a transaction half finished. Thread-safe.
/// </summary>
internal sealed class TransactionSession : IAsyncDisposable
{
    private const string FencedDetail =
        "The producer was fenced: another producer uses the same TransactionalId, or a transaction took longer than TransactionTimeout.";
    private const string FencedRemedy =
        "Dispose this producer. Create a new one, unless another producer is meant to own the TransactionalId.";

    private readonly ClientCore _client;
    private readonly ProducerSettings _settings;
    private readonly TransactionCalls _calls;

    /// <summary>
    /// This producer's own connections. They are not shared, because a request may wait at a broker for the previous
    /// transaction's markers, which would block other producers.
    /// </summary>
    private readonly ConnectionSet _connections;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly Lazy<Task> _disposal;
    private readonly Lock _gate = new();

    /// <summary>Held from the beginning of a transaction until it has ended. Guards the four fields below.</summary>
    private readonly SemaphoreSlim _transactionLock = new(1);
    private ProducerIdentity _identity = ProducerIdentity.None;
    private RecordAccumulator? _records;
    private Task? _starting;
    private bool _needsEpoch = true;

    private volatile TransactionWork? _current;
    private volatile RaftLogException? _fenced;
    private volatile bool _isDisposed;

    internal TransactionSession(ClientCore client, ProducerSettings settings, TransactionSettings transactions)
    {
        (_client, _settings) = (client, settings);
        _connections = new ConnectionSet(client.Services);
        _calls = new TransactionCalls(client, transactions, _connections, _shutdown.Token);
        _disposal = new Lazy<Task>(DisposeOnceAsync);
    }

    private TimeProvider Time => _client.Time;

    /// <summary>Begins a transaction when the last one has ended.</summary>
    internal async Task<TransactionWork> BeginAsync(CancellationToken ct)
    {
        await AcquireLockAsync(ct).ConfigureAwait(false);
        try
        {
            Disposal.ThrowIf(_isDisposed, typeof(Producer<,>));

            // Reuse an InitProducerId call that is still running. Of two concurrent calls, the later would fence the
            // earlier.
            if (_starting is null or { IsCompleted: true })
                _starting = BumpEpochAsync();
            await _starting.WaitAsync(ct).ConfigureAwait(false);
            if (_fenced is { } fenced)
                throw fenced.Copy();
            lock (_gate)
            {
                Disposal.ThrowIf(_isDisposed, typeof(Producer<,>));
                _records ??= new RecordAccumulator(_client, _settings, _connections);
                var work = new TransactionWork(_calls, _identity, _records);
                _records.SetTransaction(work);
                return _current = work;
            }
        }
        catch (Exception e)
        {
            _transactionLock.Release();
            Disposal.ThrowIf(e is OperationCanceledException && !ct.IsCancellationRequested, typeof(Producer<,>));
            throw;
        }
    }

    /// <summary>Sends the open transaction's records and waits for their results.</summary>
    internal async Task FlushAsync(CancellationToken ct)
    {
        if (_current is not { Outcome: TransactionOutcome.Open } work)
            return;
        await work.Records.WaitForResultsAsync(ct).ConfigureAwait(false);
        if (work.Failure is { } failure)
            throw failure.Copy();
    }

    internal async Task CommitAsync(TransactionWork work, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        End(work, commits: true);
        if (work.IsAbandoned)
            throw new InvalidOperationException(
                "This transaction was aborted or disposed, or its producer was disposed. It cannot be committed."
            );
        await WaitAsync(work, _client.Options.CallTimeout, ct).ConfigureAwait(false);
        var outcome = work.Outcome;
        if (outcome == TransactionOutcome.Committed)
            return;
        ct.ThrowIfCancellationRequested();
        throw (_fenced ?? work.Failure ?? TimedOut("Committing")).WithDetail(
            outcome == TransactionOutcome.Aborted
                ? "The transaction is aborted."
                : "It is not known whether the transaction is committed."
        );
    }

    internal async Task AbortAsync(TransactionWork work, CancellationToken ct)
    {
        End(work, commits: false);
        if (work.Outcome != TransactionOutcome.Aborted)
            throw new InvalidOperationException("This transaction is or may be committed. It cannot be aborted.");
        await WaitAsync(work, _client.Options.CallTimeout, ct).ConfigureAwait(false);
        if (work.Ended.IsCompleted)
            return;
        ct.ThrowIfCancellationRequested();
        throw TimedOut("Aborting");
    }

    /// <summary>Aborts the transaction if it is open, and waits up to the dispose timeout for it to end.</summary>
    internal Task AbortIfOpenAsync(TransactionWork work, CancellationToken ct = default)
    {
        End(work, commits: false);
        return WaitAsync(work, _settings.DisposeTimeout, ct);
    }

    /// <summary>
    /// Ends the current transaction within the shutdown timeout. If that expires, the later disposal does not wait.
    /// </summary>
    internal async Task DrainAsync(CancellationToken ct)
    {
        if (_current is not { } work)
            return;
        await AbortIfOpenAsync(work, ct).ConfigureAwait(false);
        if (!work.Ended.IsCompleted)
            await _shutdown.CancelAsync().ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(_disposal.Value);

    private async ValueTask AcquireLockAsync(CancellationToken ct)
    {
        if (await _transactionLock.WaitAsync(0, ct).ConfigureAwait(false))
            return;
        using var limit = new CancellationTokenSource(_client.Options.CallTimeout, Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
        try
        {
            await _transactionLock.WaitAsync(linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            throw TimedOut(
                "Beginning",
                _current?.Outcome == TransactionOutcome.Open
                    ? new Problem(
                        ErrorCode.ConcurrentTransactions,
                        Detail: "The previous transaction is still open.",
                        Remedy: "A producer runs one transaction at a time: commit or dispose it first."
                    )
                    : null
            );
        }
    }

    private async Task WaitAsync(TransactionWork work, TimeSpan limit, CancellationToken ct) =>
        await work.Ended.WaitAsync(limit, Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private RaftLogException TimedOut(string verb, Problem? problem = null) =>
        new(
            $"{verb} a transaction of {_calls.Id}",
            problem ?? _calls.LastProblem ?? new Problem(ErrorCode.RequestTimedOut),
            _client.Options.CallTimeout
        );

    private void End(TransactionWork work, bool commits)
    {
        if (work.TryClose(commits))
            _ = EndAsync(work, commits);
    }

    private async Task EndAsync(TransactionWork work, bool commits)
    {
        try
        {
            work.SetOutcome(commits ? await TryCommitAsync(work).ConfigureAwait(false) : TransactionOutcome.Aborted);
            if (work.Outcome != TransactionOutcome.Committed)
                await RollBackAsync(work).ConfigureAwait(false);

            // V1 transactions share an epoch, so a delayed request could join or end the next transaction.
            _needsEpoch |= !_identity.IsV2 && _calls.HasUnconfirmedRequests;
            if (!_isDisposed)
                await BumpEpochAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: this task is not awaited. The next BeginAsync bumps the epoch, which ends any leftover
            // transaction, and reports any error.
            work.Fail(e);
            _needsEpoch = true;
            await DropRecordsAsync().ConfigureAwait(false);
        }
        finally
        {
            work.SetOutcome(work.Outcome);
            _transactionLock.Release();
            work.Finish();
        }
    }

    private async Task<TransactionOutcome> TryCommitAsync(TransactionWork work)
    {
        var mayBeCommitted = false;
        try
        {
            await work.Admissions.WhenEmptyAsync(_shutdown.Token).ConfigureAwait(false);
            await work.Records.WaitForResultsAsync(_shutdown.Token).ConfigureAwait(false);
            await work.Requests.WhenEmptyAsync(_shutdown.Token).ConfigureAwait(false);
            if (work.Failure is not null)
                return TransactionOutcome.Aborted;
            if (work.HasSent)
                _identity = await _calls
                    .EndAsync(work.Identity, commits: true, onUnknownOutcome: () => mayBeCommitted = true)
                    .ConfigureAwait(false);
            return TransactionOutcome.Committed;
        }
        catch (RaftLogException e)
        {
            work.Fail(e);

            // Only these errors prove an abort. Other errors concern the producer and do not reveal an earlier
            // attempt's outcome.
            if (e.ErrorCode is ErrorCode.InvalidTxnState or ErrorCode.TransactionAbortable)
                return TransactionOutcome.Aborted;
        }
        catch (OperationCanceledException)
        {
            work.Fail(Disposal.Of(typeof(Producer<,>)));
        }

        return mayBeCommitted ? TransactionOutcome.Unknown : TransactionOutcome.Aborted;
    }

    /// <summary>Aborts at the coordinator, whose response determines whether the producer can continue.</summary>
    private async Task RollBackAsync(TransactionWork work)
    {
        var isDrained =
            work.Admissions.IsEmpty && work.Records.IsEmpty && work.Requests.IsEmpty && work.Failure is null;
        if (isDrained && !work.HasSent)
            return;
        if (!isDrained)
        {
            work.Fail(new OperationCanceledException("The application aborted the transaction."));
            await DropRecordsAsync().ConfigureAwait(false);

            // A write that arrives after the abort marker would leave a hanging transaction on brokers without
            // verification (KIP-890).
            await work.Requests.WhenEmptyAsync(_shutdown.Token).ConfigureAwait(false);
        }

        try
        {
            _identity = await _calls.EndAsync(work.Identity, commits: false).ConfigureAwait(false);
            _needsEpoch = !isDrained && _identity == work.Identity;
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.ProducerFenced)
        {
            Fence(e);
        }
        catch (RaftLogException e)
            when (e.ErrorCode
                    is ErrorCode.InvalidTxnState
                        or ErrorCode.InvalidProducerEpoch
                        or ErrorCode.InvalidProducerIdMapping
            )
        {
            // The coordinator never saw the transaction, has already aborted it, or has expired the idle producer.
            _needsEpoch = true;
        }
    }

    /// <summary>
    /// Discards the accumulator, because the partitions' sequence numbers are unknown. Sequences restart at 0 in the
    /// next epoch.
    /// </summary>
    private async Task DropRecordsAsync()
    {
        if (_records is not { } records)
            return;
        _records = null;
        await records.DisposeAsync().ConfigureAwait(false);
    }

    private async Task BumpEpochAsync()
    {
        if (!_needsEpoch || _fenced is not null)
            return;
        try
        {
            _identity = await _calls.InitAsync(_identity).ConfigureAwait(false);
            _needsEpoch = false;
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch)
        {
            Fence(e);
        }
    }

    private void Fence(RaftLogException rejection) =>
        _fenced = new RaftLogException(
            $"Writing as {_calls.Id}",
            new Problem(ErrorCode.ProducerFenced, rejection.Where, FencedDetail, Remedy: FencedRemedy),
            TimeSpan.Zero
        )
        {
            IsFatal = true,
        };

    private async Task DisposeOnceAsync()
    {
        lock (_gate)
            _isDisposed = true;
        await DrainAsync(CancellationToken.None).ConfigureAwait(false);
        await _shutdown.CancelAsync().ConfigureAwait(false);
        if (_current is { } work)
            await work.Ended.ConfigureAwait(false);
        await DropRecordsAsync().ConfigureAwait(false);
        _connections.Dispose();
        _client.Unregister(this);
    }
}
