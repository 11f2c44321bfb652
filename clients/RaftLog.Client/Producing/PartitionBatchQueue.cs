using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>
/// The queue of batches for one partition. Decides which batches may be sent, assigns their sequence numbers, and
/// applies responses. Does no I/O; callers pass in the time. Thread-safe: application threads append, and the sender
/// does everything else.
/// </summary>
/// <remarks>
/// <para>docs/internals/adr/0014-client.md states the rules. They rely on these facts:</para>
/// <list type="number">
/// <item>
/// A partition accepts an epoch's sequence numbers only without gaps. If one batch is not written, no later batch is.
/// </item>
/// <item>
/// A batch keeps its sequence numbers while any attempt may still reach a broker. Otherwise the partition could mistake
/// a different batch for a duplicate.
/// </item>
/// <item>Once a batch of a later epoch is written, the partition rejects all batches of earlier epochs.</item>
/// <item>
/// A partition without state for the producer accepts any first sequence number. So an epoch's first batch is sent
/// alone.
/// </item>
/// <item>
/// A partition remembers the last five batches. So at most four batches follow an unacknowledged batch, and a batch
/// with an unknown outcome is retried alone, because later batches would evict it.
/// </item>
/// </list>
/// </remarks>
internal sealed class PartitionBatchQueue(
    TopicPartition partition,
    ProducerTimeouts timeouts,
    int batchBytes,
    TimeProvider time,
    MemoryBudget budget
)
{
    /// <summary>The in-flight limit. Brokers detect duplicates only among a producer's last five batches.</summary>
    internal const int InFlightMax = 5;

    /// <summary>The problem while no attempt has failed.</summary>
    private static readonly Problem Waiting = new(
        ErrorCode.RequestTimedOut,
        Detail: "The leader did not acknowledge the records within DeliveryTimeout."
    );

    private static readonly Problem NoLeader = new(ErrorCode.LeaderNotAvailable);
    private static readonly Problem Disposed = new(
        ErrorCode.RequestTimedOut,
        Detail: "The producer was disposed before the records were acknowledged.",
        Remedy: "Give DisposeAsync more time with DisposeTimeout, or call FlushAsync before it."
    );

    internal static readonly Problem UnknownOutcome = new(
        ErrorCode.RequestTimedOut,
        Detail: "The first attempt got no result, and the broker rejected the retry of the batch. The records may still have been written."
    );

    private readonly Lock _gate = new();
    private readonly Queue<ProducerBatch> _waiting = new();

    /// <summary>
    /// Batches with sequence numbers, oldest first. Unless sending is stopped, the in-flight batches come first.
    /// </summary>
    private readonly List<ProducerBatch> _sequenced = [];

    /// <summary>Written batches, pooled for reuse.</summary>
    private readonly Stack<ProducerBatch> _spares = new();

    private ProducerBatch? _open;
    private BatchSequence _next = new(-1, 0, 0);
    private Problem _problem = Waiting;
    private long _backoffUntil = long.MinValue;
    private long _backoff = timeouts.RetryBackoff;
    private int _inFlight;
    private bool _needsEpoch = true;
    private bool _isEpochAcknowledged;
    private bool _isStopped;
    private bool _isClosed;
    private bool _isAborted;

    internal TopicPartition Partition => partition;

    /// <summary>The topic id to send to; empty if the brokers have no topic ids. Accessed only by the sender.</summary>
    internal Guid TopicId { get; private set; }

    /// <summary>True while the partition is on a broker's ready list. Accessed only by the sender.</summary>
    internal bool IsInBrokerQueue { get; set; }

    /// <summary>False if the last sweep found no leader in the metadata. Accessed only by the sender.</summary>
    internal bool HasLeader { get; set; }

    /// <summary>Since when the topic has lacked this partition, or null. Accessed only by the sender.</summary>
    internal long? MissingSince { get; set; }

    /// <summary>The timestamp of the next scheduled check. Accessed only by the sender.</summary>
    internal long NextCheckAt { get; set; } = long.MaxValue;

    /// <summary>Adds a record to the newest batch.</summary>
    /// <param name="record">The key and value.</param>
    /// <param name="timestampMs">The record timestamp.</param>
    /// <param name="headers">The headers, none with a null key.</param>
    /// <param name="recordBytes">An upper bound on the encoded size.</param>
    /// <param name="send">The caller awaiting the result; null if a flush reports failures instead.</param>
    /// <param name="builders">Provides the builder for a new batch.</param>
    /// <param name="now">The current timestamp.</param>
    /// <returns>The record's delivery, a full batch for the caller to seal, and whether to notify the sender.</returns>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    internal (Delivery Delivery, ProducerBatch? Full, bool NotifiesSender) Append(
        SerializedRecord record,
        long timestampMs,
        ReadOnlySpan<RecordHeader> headers,
        int recordBytes,
        PendingSend? send,
        BuilderPool builders,
        long now
    )
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Producer<,>));
            var full = _open?.OpenBytes + recordBytes > batchBytes ? CloseOpen() : null;
            var isNew = _open is null;
            if (isNew)
            {
                if (!_spares.TryPop(out _open))
                    _open = new ProducerBatch(partition);
                _open.Open(builders.Rent(), now);
                _open.IsUrgent = full is null && send is { IsSequential: true };
            }

            // _open is not null: the batch is open.
            var index = _open!.Append(record, timestampMs, headers, recordBytes, send);
            return (new Delivery(_open.Results, index), full, isNew || _open.OpenBytes >= batchBytes);
        }
    }

    /// <summary>
    /// Returns whether a batch is ready to send, assuming that there is a leader, and when to check again.
    /// </summary>
    internal (BatchQueueState State, long RecheckAt) GetState(long producerId, long now)
    {
        lock (_gate)
        {
            if (now < _backoffUntil)
                return (BatchQueueState.Waiting, _backoffUntil);
            if (!HasNext(now))
                return (
                    BatchQueueState.Waiting,
                    _open is null || IsDue(now) ? long.MaxValue : _open.OpenedAt + timeouts.Linger
                );
            return (
                IsEpochExhausted(producerId) ? BatchQueueState.NeedsProducerId : BatchQueueState.Ready,
                long.MaxValue
            );
        }
    }

    /// <summary>
    /// Adopts the producer id and epoch from the transaction coordinator. A new epoch restarts the sequence at 0.
    /// </summary>
    internal void SetProducerEpoch(long producerId, short epoch)
    {
        lock (_gate)
        {
            if (_next.ProducerId != producerId || _next.Epoch != epoch)
                (_next, _needsEpoch, _isEpochAcknowledged) = (new BatchSequence(producerId, epoch, 0), false, false);
            Invariant.Check(!_needsEpoch);
        }
    }

    /// <summary>
    /// Returns the next batch with its sequence number, or null if none may be sent. The caller seals the batch if
    /// needed, writes the sequence number into its header, and sends it.
    /// </summary>
    /// <param name="producerId">The producer id to use if a new epoch is needed.</param>
    /// <param name="now">The current timestamp.</param>
    /// <param name="topicId">The topic's id in the current metadata.</param>
    internal ProducerBatch? TryTake(long producerId, long now, Guid topicId = default)
    {
        lock (_gate)
        {
            // A recreated partition accepts any first sequence number, so its first batch goes alone.
            if (_inFlight == 0 && topicId != TopicId)
                (TopicId, _isEpochAcknowledged) = (topicId, false);
            if (now < _backoffUntil || !HasNext(now) || IsEpochExhausted(producerId))
                return null;
            if (_inFlight == _sequenced.Count)
                _sequenced.Add(_waiting.Count > 0 ? _waiting.Dequeue() : TakeOpen());
            if (IsPermanentlyFailed)
                _problem = Waiting; // the broker can be reached after all
            var batch = _sequenced[_inFlight++];
            if (batch.Sequence is null)
                AssignSequence(batch, producerId);
            return batch;
        }
    }

    /// <summary>Completes an in-flight batch that the broker acknowledged.</summary>
    internal void OnWritten(ProducerBatch batch, long baseOffset, long now)
    {
        lock (_gate)
        {
            _inFlight--;
            _isEpochAcknowledged = true;
            _backoff = timeouts.RetryBackoff;
            if (!_isAborted)
                _problem = Waiting;
            for (var i = 0; !ReferenceEquals(_sequenced[i], batch); i++)
                _sequenced[i].LaterBatchesWritten++;
            if (batch.IsSplitWithUnknownOutcome)
                ClearUnknownOutcome();
            Remove(batch); // free the memory before reporting the result
            if (batch.ReportWritten(baseOffset) && _spares.Count < InFlightMax)
                _spares.Push(batch);
            if (_isAborted && _inFlight == 0)
                DropCompleted(); // there may be no later sweep to free their memory
            RestartIfDrained(now);
        }
    }

    /// <summary>Handles a failed attempt. Stops sending until all other in-flight batches have completed.</summary>
    /// <returns>
    /// True if the oldest batch was rejected permanently. The caller must then call <see cref="Fail"/> or
    /// <see cref="Replace"/>.
    /// </returns>
    internal bool OnNotWritten(ProducerBatch batch, BatchAttemptOutcome outcome, Problem problem, long now)
    {
        lock (_gate)
        {
            _isStopped = true;
            _problem = problem;

            // Only the oldest batch's error is conclusive, because a later batch may have failed due to an earlier
            // batch.
            var isFirst = ReferenceEquals(batch, _sequenced[0]);
            if (outcome == BatchAttemptOutcome.Rejected && isFirst)
                return true;

            // This batch is part of a split batch. The original batch was probably written with these sequence numbers,
            // so resending in a new epoch would duplicate its records.
            if (outcome == BatchAttemptOutcome.OutOfOrder && isFirst && batch.IsSplitWithUnknownOutcome)
                return true;
            if (isFirst && !_needsEpoch)
                BackOff(now);
            if (outcome == BatchAttemptOutcome.OutOfOrder && isFirst)
                _needsEpoch = true;
            if (outcome == BatchAttemptOutcome.Unknown)
                batch.MayBeWritten |= !_needsEpoch;
            _inFlight--;
            RestartIfDrained(now);
            return false;
        }
    }

    /// <summary>
    /// Fails a rejected batch. That leaves a gap in the sequence numbers, so later batches need a new epoch.
    /// </summary>
    /// <remarks>
    /// Brokers validate a batch before they look for a duplicate, so a rejected retry does not prove that the first
    /// attempt failed.
    /// </remarks>
    internal void Fail(
        ProducerBatch batch,
        RaftLogException failure,
        long now,
        Action<ProducerBatch, RaftLogException>? failed = null
    )
    {
        lock (_gate)
        {
            Remove(batch);
            batch.ReportFailed(failure);
            while (_sequenced is [{ IsSplitWithUnknownOutcome: true } part, ..])
            {
                Remove(part);
                if (!part.IsCompleted)
                    ReportFailed(part, UnknownOutcome, now, failed);
            }

            // Keep the epoch if both this batch and a later batch may have been written. Only a retry with the old
            // sequence numbers can reveal whether the later batch was written.
            _needsEpoch |= !(
                batch.MayBeWritten && _sequenced.Exists(static b => b is { IsCompleted: false, MayBeWritten: true })
            );
            _inFlight--;
            RestartIfDrained(now);
        }
    }

    /// <summary>Replaces a rejected batch with its two halves.</summary>
    internal void Replace(ProducerBatch batch, (ProducerBatch First, ProducerBatch Second) halves, long now)
    {
        lock (_gate)
        {
            _sequenced.InsertRange(1, [halves.First, halves.Second]);
            _sequenced.RemoveAt(0);
            batch.ReleaseBytes();
            _inFlight--;
            RestartIfDrained(now);
        }
    }

    /// <summary>Fails the batches that exceeded the delivery timeout, or all batches after a permanent error.</summary>
    /// <returns>
    /// A closed batch for the caller to seal, so that new records do not inherit the deadline of old records.
    /// </returns>
    internal ProducerBatch? Expire(long now, Action<ProducerBatch, RaftLogException> failed)
    {
        // A record that joins an open batch loses at most 1/OpenPart of its delivery timeout.
        const int OpenPart = 8;
        lock (_gate)
        {
            foreach (var batch in _sequenced)
            {
                if (!batch.IsCompleted && IsExpired(batch, now))
                    ReportExpired(batch, now, failed);
            }

            while (_waiting.TryPeek(out var batch) && batch.IsSealed && IsExpired(batch, now))
            {
                _waiting.Dequeue().Release(budget);
                ReportExpired(batch, now, failed);
            }

            if (_inFlight == 0)
                DropCompleted();
            if (_open is not null && (IsPermanentlyFailed || now - _open.OpenedAt >= timeouts.Delivery / OpenPart))
                return CloseOpen();
            if (IsPermanentlyFailed && _waiting.Count == 0)
                _problem = Waiting; // later records get a fresh attempt
            return null;
        }
    }

    /// <summary>Ends the linger of all batches and adds their completion tasks to the list.</summary>
    internal void Flush(List<Task> completions)
    {
        lock (_gate)
        {
            if (_open is not null)
            {
                _open.IsUrgent = true;
                completions.Add(_open.Results.Completion);
            }

            foreach (var batch in _waiting)
                completions.Add(batch.Results.Completion);
            foreach (var batch in _sequenced)
                completions.Add(batch.Results.Completion);
        }
    }

    /// <summary>
    /// Records why sending is blocked, as the error for batches that time out. An empty queue ignores the problem,
    /// which may be over before the next record arrives.
    /// </summary>
    internal void RecordProblem(Problem problem)
    {
        lock (_gate)
        {
            if (!IsEmpty)
                _problem = problem;
        }
    }

    internal void Close()
    {
        lock (_gate)
            _isClosed = true;
    }

    /// <summary>Marks all records as expired, so that <see cref="Expire"/> fails them.</summary>
    /// <param name="reason">The error to report; null for the error that delayed the records.</param>
    internal void Abort(Problem? reason = null)
    {
        lock (_gate)
        {
            _isAborted = true;
            _problem = reason ?? (ReferenceEquals(_problem, Waiting) ? Disposed : _problem);
        }
    }

    /// <summary>Fails all batches, because the sender has stopped.</summary>
    internal void FailFatally(RaftLogException failure)
    {
        lock (_gate)
        {
            _isClosed = true;
            if (_open is not null)
                CloseOpen();
            foreach (var batch in _sequenced.Concat(_waiting))
            {
                // The buffer is not returned to the pool, because another thread may still be sealing or sending it.
                batch.ReleaseReservation(budget);
                batch.ReportFailed(failure);
            }
        }
    }

    /// <summary>True when every record has its result.</summary>
    internal bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _open is null && _waiting.Count == 0 && _sequenced.Count == 0;
        }
    }

    private bool HasNext(long now)
    {
        if (_isStopped)
            return false;
        if (
            _inFlight > 0
            && (
                _inFlight + _sequenced[0].LaterBatchesWritten >= InFlightMax
                || !_isEpochAcknowledged
                || _sequenced[_inFlight - 1].MayBeWritten
            )
        )
            return false;
        if (_inFlight < _sequenced.Count)
            return _inFlight == 0 || !_sequenced[_inFlight].MayBeWritten;

        // A full batch is sealed by the caller who filled it, which may take a moment.
        return _waiting.TryPeek(out var first) ? first.IsSealed : IsDue(now);
    }

    /// <summary>True when the next batch needs a new epoch, and the producer id has used up its epochs.</summary>
    private bool IsEpochExhausted(long producerId) =>
        _needsEpoch && _next.ProducerId == producerId && _next.Epoch == short.MaxValue;

    private bool IsDue(long now) =>
        _open is not null
        && (_open.IsUrgent || _open.OpenBytes >= batchBytes || now - _open.OpenedAt >= timeouts.Linger);

    private bool IsPermanentlyFailed => _isAborted || _problem.Remedy is not null;

    private bool IsExpired(ProducerBatch batch, long now) =>
        IsPermanentlyFailed || now - batch.OpenedAt >= timeouts.Delivery;

    private ProducerBatch CloseOpen()
    {
        var closed = TakeOpen();
        _waiting.Enqueue(closed);
        return closed;
    }

    private ProducerBatch TakeOpen()
    {
        var closed = _open!; // _open is not null: the callers have checked it.
        _open = null;
        closed.Results.Expect(closed.Count);
        return closed;
    }

    private void AssignSequence(ProducerBatch batch, long producerId)
    {
        if (_needsEpoch)
        {
            _next =
                _next.ProducerId == producerId
                    ? new BatchSequence(producerId, (short)(_next.Epoch + 1), 0)
                    : new BatchSequence(producerId, 0, 0);
            _needsEpoch = false;
            _isEpochAcknowledged = false;
        }

        batch.Sequence = _next;
        _next = _next.Plus(batch.Count);
    }

    private void BackOff(long now)
    {
        if (now < _backoffUntil)
            return;
        _backoffUntil = now + _backoff;
        _backoff = Math.Min(_backoff * 2, timeouts.RetryBackoffMax);
    }

    private void RestartIfDrained(long now)
    {
        if (!_isStopped || _inFlight > 0)
            return;
        _isStopped = false;
        _backoffUntil = Math.Max(_backoffUntil, now);
        DropCompleted();
    }

    /// <summary>
    /// Drops expired batches from the head of the queue. Requires that nothing is in flight. An expired batch with an
    /// unknown outcome is kept while a later batch's outcome is also unknown, because only the old sequence numbers can
    /// resolve that outcome.
    /// </summary>
    private void DropCompleted()
    {
        while (_sequenced.Count > 0 && _sequenced[0] is { IsCompleted: true } first)
        {
            if (first.MayBeWritten && _sequenced.Exists(static b => b is { IsCompleted: false, MayBeWritten: true }))
                break;
            Remove(first);
            _needsEpoch = true;
        }

        if (!_needsEpoch)
            return;
        foreach (var batch in _sequenced)
        {
            batch.Sequence = null;
            batch.MayBeWritten = batch.IsSplitWithUnknownOutcome = false;
        }
    }

    /// <summary>
    /// The broker accepted the first part of a split batch, which proves that the original batch was not written.
    /// </summary>
    private void ClearUnknownOutcome()
    {
        foreach (var part in _sequenced.Where(static b => b.IsSplitWithUnknownOutcome))
            part.MayBeWritten = part.IsSplitWithUnknownOutcome = false;
    }

    private void Remove(ProducerBatch batch)
    {
        _sequenced.Remove(batch);
        batch.Release(budget);
    }

    private void ReportExpired(ProducerBatch batch, long now, Action<ProducerBatch, RaftLogException> failed)
    {
        var problem = ReferenceEquals(_problem, Waiting) && !HasLeader ? NoLeader : _problem;
        if (batch.Sequence is not null)
            problem = problem with { Detail = $"{problem.Description} The records may still have been written." };
        ReportFailed(batch, problem, now, failed);
    }

    private void ReportFailed(
        ProducerBatch batch,
        Problem problem,
        long now,
        Action<ProducerBatch, RaftLogException>? failed
    )
    {
        var elapsed = time.GetElapsedTime(batch.OpenedAt, now);
        ProducerTelemetry.RecordBatchResult(partition, batch.Count, elapsed, problem.Code);
        var failure = new RaftLogException($"Sending to {partition}", problem, elapsed);
        failed?.Invoke(batch, failure); // Report the failure before the pending sends complete.
        batch.ReportFailed(failure);
    }
}
