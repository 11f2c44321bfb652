using RaftLog.Client.Telemetry;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>
/// The batches on their way to one partition: decides which may leave, under which numbers, and what an answer means for the others. Does no I/O; its
/// callers say what time it is. Thread-safe: callers append, the sender does all else.
/// </summary>
/// <remarks>
/// <para>docs/internals/adr/0014-client.md states the rules. What they rest on:</para>
/// <list type="number">
/// <item>A partition takes the numbers of an epoch without a gap. So if one batch is not written, none behind it is.</item>
/// <item>A number stays with its batch for as long as a copy of it may be on its way to a broker. Otherwise the partition would take two batches for one.</item>
/// <item>Once a batch of a later epoch is written, the partition refuses every copy from an earlier one.</item>
/// <item>A partition that does not know the producer takes any first number. So the first batch of an epoch goes alone.</item>
/// <item>A partition remembers the last five batches. So no more are given out than four behind one that is not answered, and one that may be written
/// goes alone when it is sent again: later ones would push it out.</item>
/// </list>
/// </remarks>
internal sealed class PartitionLine(TopicPartition partition, LineTimes times, int batchBytes, TimeProvider time, MemoryBudget budget)
{
    /// <summary>Brokers remember the last five batches of a producer, and recognise no others.</summary>
    internal const int UnderWayMax = 5;

    private static readonly Problem Waiting = new(ErrorCode.LeaderNotAvailable);
    private static readonly Problem Disposed = new(ErrorCode.RequestTimedOut, Detail: "The producer was disposed before the records were acknowledged.",
        Remedy: "Give DisposeAsync more time with DisposeTimeout, or call FlushAsync before it.");

    internal static readonly Problem InDoubt = new(ErrorCode.RequestTimedOut,
        Detail: "The first attempt got no result, and the broker rejected the retry of the batch. The records may have been written all the same.");

    private readonly Lock _gate = new();
    private readonly Queue<ProducerBatch> _waiting = new();

    /// <summary>Batches with a number, oldest first. Unless the line is stopped, those under way come first.</summary>
    private readonly List<ProducerBatch> _numbered = [];

    /// <summary>Batches that were written, for new ones.</summary>
    private readonly Stack<ProducerBatch> _spares = new();

    private ProducerBatch? _open;
    private BatchNumber _next = new(-1, 0, 0);
    private Problem _problem = Waiting;
    private long _pausedUntil = long.MinValue;
    private long _pause = times.Pause;
    private int _underWay;
    private bool _needsEpoch = true;
    private bool _isKnown;
    private bool _isStopped;
    private bool _isClosed;
    private bool _isGivenUp;

    internal TopicPartition Partition => partition;

    /// <summary>The topic that its batches are sent to; zero if the brokers have no topic ids. The sender's own.</summary>
    internal Guid TopicId { get; private set; }

    /// <summary>True while it waits in a broker's lane. The sender's own.</summary>
    internal bool IsInLane { get; set; }

    /// <summary>The next time the sender has planned to look at it. The sender's own.</summary>
    internal long LookAgainAt { get; set; } = long.MaxValue;

    /// <summary>Adds a record to the newest batch.</summary>
    /// <param name="record">Its key and value.</param>
    /// <param name="timestampMs">Its time.</param>
    /// <param name="headers">Its headers; no key is null.</param>
    /// <param name="recordBytes">What it takes, at most.</param>
    /// <param name="send">The caller who waits for the record's result; null when a flush speaks for it.</param>
    /// <param name="builders">Where a new batch's builder comes from.</param>
    /// <param name="now">A timestamp.</param>
    /// <returns>The record's delivery, a full batch for the caller to seal, and whether the sender should look at the line.</returns>
    /// <exception cref="ObjectDisposedException">The producer takes no more records.</exception>
    internal (Delivery Delivery, ProducerBatch? Full, bool IsNews) Append(
        SerializedRecord record,
        long timestampMs,
        ReadOnlySpan<RecordHeader> headers,
        int recordBytes,
        PendingSend? send,
        BuilderPool builders,
        long now)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Producer<,>));
            var full = _open?.OpenBytes + recordBytes > batchBytes ? CloseOpen() : null;
            var isNew = _open is null;
            if (isNew)
            {
                if (!_spares.TryPop(out _open)) _open = new ProducerBatch(partition);
                _open.Open(builders.Rent(), now);
                _open.IsUrgent = full is null && send is { IsLone: true };
            }

            var index = _open!.Append(record, timestampMs, headers, recordBytes, send); // open
            return (new Delivery(_open.Receipt, index), full, isNew || _open.OpenBytes >= batchBytes);
        }
    }

    /// <summary>Whether a batch could leave now if the partition has a leader, and when to look again if nothing happens before.</summary>
    internal (LineState State, long LookAgainAt) Look(long producerId, long now)
    {
        lock (_gate)
        {
            if (now < _pausedUntil) return (LineState.Waits, _pausedUntil);
            if (!HasNext(now)) return (LineState.Waits, _open is null || IsDue(now) ? long.MaxValue : _open.OpenedAt + times.Linger);
            return (IsSpent(producerId) ? LineState.NeedsProducer : LineState.IsReady, long.MaxValue);
        }
    }

    /// <summary>Numbers the next batches in an epoch that a transaction's coordinator has given, from 0 if it is a new one.</summary>
    internal void Enter(long producerId, short epoch)
    {
        lock (_gate)
        {
            if (_next.ProducerId != producerId || _next.Epoch != epoch) (_next, _needsEpoch, _isKnown) = (new BatchNumber(producerId, epoch, 0), false, false);
            Invariant.Check(!_needsEpoch);
        }
    }

    /// <summary>Gives out the next batch with its number; null when none may leave. The caller seals it if it is not, stamps and sends it.</summary>
    /// <param name="producerId">Where the next epoch begins, if one is due.</param>
    /// <param name="now">A timestamp.</param>
    /// <param name="topicId">The topic's id in the current metadata.</param>
    internal ProducerBatch? TryTake(long producerId, long now, Guid topicId = default)
    {
        lock (_gate)
        {
            // A recreated partition accepts any first sequence number, so its first batch goes alone.
            if (_underWay == 0 && topicId != TopicId) (TopicId, _isKnown) = (topicId, false);
            if (now < _pausedUntil || !HasNext(now) || IsSpent(producerId)) return null;
            if (_underWay == _numbered.Count) _numbered.Add(_waiting.Count > 0 ? _waiting.Dequeue() : TakeOpen());
            if (IsHopeless) _problem = Waiting; // the broker can be reached after all
            var batch = _numbered[_underWay++];
            if (batch.Number is null) Number(batch, producerId);
            return batch;
        }
    }

    /// <summary>The partition has a batch that was given out.</summary>
    internal void Written(ProducerBatch batch, long baseOffset, long now)
    {
        lock (_gate)
        {
            _underWay--;
            _isKnown = true;
            _pause = times.Pause;
            if (!_isGivenUp) _problem = Waiting;
            for (var i = 0; !ReferenceEquals(_numbered[i], batch); i++) _numbered[i].PassedBy++;
            if (batch.IsPartInDoubt) EndDoubt();
            Remove(batch); // so who learns of it finds the memory free
            if (batch.ReportWritten(baseOffset) && _spares.Count < UnderWayMax) _spares.Push(batch);
            if (_isGivenUp && _underWay == 0) DropOver(); // no sweep may come that frees their memory
            RestartIfDrained(now);
        }
    }

    /// <summary>A batch that was given out has not been acknowledged. Nothing leaves until all others are answered, too.</summary>
    /// <returns>True when the batch was refused for good, and is the first, so that <see cref="Fail"/> or <see cref="Replace"/> must follow.</returns>
    internal bool NotWritten(ProducerBatch batch, Verdict verdict, Problem problem, long now)
    {
        lock (_gate)
        {
            _isStopped = true;
            _problem = problem;

            // Only the first is judged: what a later one was told may be due to those before it.
            var isFirst = ReferenceEquals(batch, _numbered[0]);
            if (verdict == Verdict.Refused && isFirst) return true;

            // The whole batch has probably taken these sequence numbers, so a new epoch would duplicate its records.
            if (verdict == Verdict.OutOfOrder && isFirst && batch.IsPartInDoubt) return true;
            if (isFirst && !_needsEpoch) Pause(now);
            if (verdict == Verdict.OutOfOrder && isFirst) _needsEpoch = true;
            if (verdict == Verdict.Unknown) batch.MayBeWritten |= !_needsEpoch;
            _underWay--;
            RestartIfDrained(now);
            return false;
        }
    }

    /// <summary>Gives a refused batch up. Its numbers stay unused, so those behind it need an epoch of their own.</summary>
    /// <remarks>Brokers validate a batch before they look for a duplicate, so a rejected retry does not prove that the first attempt failed.</remarks>
    internal void Fail(ProducerBatch batch, RaftLogException failure, long now, Action<ProducerBatch, RaftLogException>? failed = null)
    {
        lock (_gate)
        {
            Remove(batch);
            batch.ReportFailed(failure);
            while (_numbered is [{ IsPartInDoubt: true } part, ..])
            {
                Remove(part);
                if (!part.IsOver) ReportFailed(part, InDoubt, now, failed);
            }

            // Only the old sequence numbers can tell whether a later batch was written.
            _needsEpoch |= !(batch.MayBeWritten && _numbered.Exists(static b => b is { IsOver: false, MayBeWritten: true }));
            _underWay--;
            RestartIfDrained(now);
        }
    }

    /// <summary>Puts the halves of a refused batch in its place.</summary>
    internal void Replace(ProducerBatch batch, (ProducerBatch First, ProducerBatch Second) halves, long now)
    {
        lock (_gate)
        {
            _numbered.InsertRange(1, [halves.First, halves.Second]);
            _numbered.RemoveAt(0);
            batch.ReleaseBytes();
            _underWay--;
            RestartIfDrained(now);
        }
    }

    /// <summary>Fails the batches whose time is over, and all when somebody has to solve the problem first.</summary>
    /// <returns>A batch for the caller to seal, so that later records do not share the time of earlier ones.</returns>
    internal ProducerBatch? Expire(long now, Action<ProducerBatch, RaftLogException> failed)
    {
        // A part of the time that is lost to a record at most.
        const int OpenPart = 8;
        lock (_gate)
        {
            foreach (var batch in _numbered)
            {
                if (!batch.IsOver && IsLate(batch, now)) ReportLate(batch, now, failed);
            }

            while (_waiting.TryPeek(out var batch) && batch.IsSealed && IsLate(batch, now))
            {
                _waiting.Dequeue().Release(budget);
                ReportLate(batch, now, failed);
            }

            if (_underWay == 0) DropOver();
            if (_open is not null && (IsHopeless || now - _open.OpenedAt >= times.Delivery / OpenPart)) return CloseOpen();
            if (IsHopeless && _waiting.Count == 0) _problem = Waiting; // later records have a chance of their own
            return null;
        }
    }

    /// <summary>Has everything leave without delay, and adds what is then to be waited for.</summary>
    internal void Flush(List<Task> receipts)
    {
        lock (_gate)
        {
            if (_open is not null)
            {
                _open.IsUrgent = true;
                receipts.Add(_open.Receipt.Completion);
            }

            foreach (var batch in _waiting) receipts.Add(batch.Receipt.Completion);
            foreach (var batch in _numbered) receipts.Add(batch.Receipt.Completion);
        }
    }

    /// <summary>Says why nothing leaves, for those whose time runs out meanwhile.</summary>
    internal void Note(Problem problem)
    {
        lock (_gate) _problem = problem;
    }

    /// <summary>Takes no more records.</summary>
    internal void Close()
    {
        lock (_gate) _isClosed = true;
    }

    /// <summary>Lets the time of all records be over: <see cref="Expire"/> fails them.</summary>
    /// <param name="reason">What they fail with; null for what has held them up.</param>
    internal void GiveUp(Problem? reason = null)
    {
        lock (_gate)
        {
            _isGivenUp = true;
            _problem = reason ?? (ReferenceEquals(_problem, Waiting) ? Disposed : _problem);
        }
    }

    /// <summary>Fails everything: nobody will send it.</summary>
    internal void Break(RaftLogException failure)
    {
        lock (_gate)
        {
            _isClosed = true;
            if (_open is not null) CloseOpen();
            foreach (var batch in _numbered) batch.ReportFailed(failure);
            foreach (var batch in _waiting) batch.ReportFailed(failure);
        }
    }

    /// <summary>True when every record has its result.</summary>
    internal bool IsEmpty
    {
        get
        {
            lock (_gate) return _open is null && _waiting.Count == 0 && _numbered.Count == 0;
        }
    }

    private bool HasNext(long now)
    {
        if (_isStopped) return false;
        if (_underWay > 0 && (_underWay + _numbered[0].PassedBy >= UnderWayMax || !_isKnown || _numbered[_underWay - 1].MayBeWritten)) return false;
        if (_underWay < _numbered.Count) return _underWay == 0 || !_numbered[_underWay].MayBeWritten;

        // A full batch is sealed by the caller who filled it, which may take a moment.
        return _waiting.TryPeek(out var first) ? first.IsSealed : IsDue(now);
    }

    /// <summary>True when the next batch needs a new epoch, and the producer id has none left.</summary>
    private bool IsSpent(long producerId) => _needsEpoch && _next.ProducerId == producerId && _next.Epoch == short.MaxValue;

    private bool IsDue(long now) => _open is not null && (_open.IsUrgent || _open.OpenBytes >= batchBytes || now - _open.OpenedAt >= times.Linger);

    private bool IsHopeless => _isGivenUp || _problem.Remedy is not null;

    private bool IsLate(ProducerBatch batch, long now) => IsHopeless || now - batch.OpenedAt >= times.Delivery;

    private ProducerBatch CloseOpen()
    {
        var closed = TakeOpen();
        _waiting.Enqueue(closed);
        return closed;
    }

    private ProducerBatch TakeOpen()
    {
        var closed = _open!; // the callers looked
        _open = null;
        closed.Receipt.Expect(closed.Count);
        return closed;
    }

    private void Number(ProducerBatch batch, long producerId)
    {
        if (_needsEpoch)
        {
            _next = _next.ProducerId == producerId ? new BatchNumber(producerId, (short)(_next.Epoch + 1), 0) : new BatchNumber(producerId, 0, 0);
            _needsEpoch = false;
            _isKnown = false;
        }

        batch.Number = _next;
        _next = _next.Plus(batch.Count);
    }

    private void Pause(long now)
    {
        if (now < _pausedUntil) return;
        _pausedUntil = now + _pause;
        _pause = Math.Min(_pause * 2, times.PauseMax);
    }

    private void RestartIfDrained(long now)
    {
        if (!_isStopped || _underWay > 0) return;
        _isStopped = false;
        _pausedUntil = Math.Max(_pausedUntil, now);
        DropOver();
    }

    /// <summary>
    /// Forgets the first batches if their time is over; nothing is under way. One that may be written is kept while a later one may be, too: whether
    /// that one is can only be asked under the old numbers.
    /// </summary>
    private void DropOver()
    {
        while (_numbered.Count > 0 && _numbered[0] is { IsOver: true } first)
        {
            if (first.MayBeWritten && _numbered.Exists(static b => b is { IsOver: false, MayBeWritten: true })) break;
            Remove(first);
            _needsEpoch = true;
        }

        if (!_needsEpoch) return;
        foreach (var batch in _numbered)
        {
            batch.Number = null;
            batch.MayBeWritten = batch.IsPartInDoubt = false;
        }
    }

    /// <summary>The partition has accepted the first part of a batch, so it did not have the whole.</summary>
    private void EndDoubt()
    {
        foreach (var part in _numbered.Where(static b => b.IsPartInDoubt)) part.MayBeWritten = part.IsPartInDoubt = false;
    }

    private void Remove(ProducerBatch batch)
    {
        _numbered.Remove(batch);
        batch.Release(budget);
    }

    private void ReportLate(ProducerBatch batch, long now, Action<ProducerBatch, RaftLogException> failed)
    {
        var isSent = batch.Number is not null;
        var problem = isSent ? _problem with { Detail = $"{_problem.Detail ?? _problem.Code.DefaultMessage()} The records may have been written all the same." } : _problem;
        ReportFailed(batch, problem, now, failed);
    }

    private void ReportFailed(ProducerBatch batch, Problem problem, long now, Action<ProducerBatch, RaftLogException>? failed)
    {
        var elapsed = time.GetElapsedTime(batch.OpenedAt, now);
        ProducerTelemetry.Ended(partition, batch.Count, elapsed, problem.Code);
        var failure = new RaftLogException($"Sending to {partition}", problem, elapsed);
        failed?.Invoke(batch, failure); // before the pending sends complete
        batch.ReportFailed(failure);
    }
}
