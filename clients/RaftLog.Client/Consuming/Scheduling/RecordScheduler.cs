using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Client.Consuming.Scheduling;

/// <summary>
/// Decides which record a free worker starts. Has no threads, clock or I/O, and is not thread-safe. ADR 0016 gives the
/// reasons for its rules, and <c>RecordSchedulerModelTests</c> checks them.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// A partition's records of one key finish in offset order. A key never runs twice at once in any partitions.
/// </item>
/// <item>A free worker goes to the partition that occupies the fewest, and there to the lowest offset.</item>
/// <item>Each partition has its own share of the memory, so a full partition holds up no other.</item>
/// <item>A closed queue finishes the records below its highest started offset, up to the first that fails.</item>
/// <item>While too many records fail, their partitions start no further record.</item>
/// </list>
/// </remarks>
/// <param name="workers">The maximum number of running records.</param>
/// <param name="bytesMax">The memory of all queues together. Each queue can exceed its share by one record.</param>
internal sealed class RecordScheduler(int workers, long bytesMax = RecordScheduler.DefaultBytesMax)
{
    internal const long DefaultBytesMax = 128 << 20;

    /// <summary>A running record has a backlog if more records than this wait for it.</summary>
    internal const int BacklogMin = 8;

    /// <summary>This many first attempts must succeed to cancel out one failure.</summary>
    internal const int SuccessesPerFailure = 10;

    /// <summary>This many records that are ready to start keep the workers busy during a fetch.</summary>
    private const int ReadyReserve = 1000;

    /// <summary>The memory is divided into at least this many shares, however few partitions there are.</summary>
    private const int SharesMin = 16;

    /// <summary>The queues that may have a record to start, the least recently served first.</summary>
    private readonly LinkedList<PartitionQueue> _turns = new();
    private readonly Dictionary<long, ScheduledRecord> _runningKeys = [];

    /// <summary>Records that have had their turn, but found their key running in another partition.</summary>
    private readonly Queue<ScheduledRecord> _contenders = new();

    /// <summary>The unfinished records whose failures count towards an outage, oldest first.</summary>
    private readonly List<ScheduledRecord> _failures = [];
    private int _successes;
    private int _running;
    private int _records;
    private long _lastStartAt;

    /// <summary>The number of partitions that share the memory.</summary>
    internal int Partitions { get; set; }

    /// <summary>True while only the first unfinished record of each partition may start.</summary>
    internal bool IsBackpressured { get; set; }

    /// <summary>The number of counted failures that make an outage.</summary>
    internal int FailuresMax { get; } = Math.Max(workers, 16);

    internal long QueueBytesMax => bytesMax / Math.Max(Partitions, SharesMin);

    internal bool Accepts(PartitionQueue queue) => !queue.IsClosed && queue.Bytes < QueueBytesMax;

    /// <summary>
    /// A queue grows only while its records wait for their keys, because a long queue slows the GC down.
    /// </summary>
    internal bool NeedsRecords(PartitionQueue queue) => !IsFull(queue) && queue.Ready.Count < workers + ReadyReserve;

    /// <summary>Adds a record, in offset order, to a queue that <see cref="Accepts"/> it.</summary>
    internal void Add(ScheduledRecord record)
    {
        record.Queue.Add(record);
        _records++;
        GiveTurn(record.Queue);
    }

    /// <summary>Assigns a free worker to a queued or resumed record.</summary>
    internal bool TryStart(long now, [NotNullWhen(true)] out ScheduledRecord? record)
    {
        while (_running < workers && (record = NextContender() ?? NextInTurn()) is not null)
        {
            if (record.Key is { } key && !_runningKeys.TryAdd(key, record))
            {
                (_runningKeys[key].Contenders ??= []).Add(record);
                continue;
            }

            (record.State, record.StartedAt, _lastStartAt) = (RecordState.Running, now, now);
            record.Queue.HighestStarted = Math.Max(record.Queue.HighestStarted, record.Offset);
            record.Queue.Running++;
            _running++;
            return true;
        }

        record = null;
        return false;
    }

    /// <summary>Removes a running record that was processed.</summary>
    internal void Finish(ScheduledRecord record)
    {
        if (!record.HasFailed && ++_successes == SuccessesPerFailure)
        {
            _successes = 0;
            if (_failures.Count > 0)
                Forgive(_failures[0]);
        }

        ReleaseWorker(record);
        Remove(record);
    }

    /// <summary>Removes a running record that was not processed. No later record of its partition starts.</summary>
    internal void Abandon(ScheduledRecord record)
    {
        Close(record.Queue, record.Offset);
        ReleaseWorker(record);
        Remove(record);
    }

    /// <summary>Releases the worker of a running record until <see cref="Resume"/>. Fails in a closed queue.</summary>
    /// <param name="record">The record.</param>
    /// <param name="isStalled">
    /// True if the record will not be given up, so that its failures make no dead letter.
    /// </param>
    internal bool TrySuspend(ScheduledRecord record, bool isStalled)
    {
        if (record.Queue.IsClosed)
            return false;
        if (!record.HasFailed)
        {
            _failures.Add(record);
            record.Queue.Failures++;
        }
        else if (isStalled)
        {
            Forgive(record);
        }

        ReleaseWorker(record);
        (record.State, record.HasFailed) = (RecordState.Suspended, true);
        return true;
    }

    /// <summary>Lets a suspended record start again. Ignores a record in any other state.</summary>
    internal void Resume(ScheduledRecord record)
    {
        if (record.State != RecordState.Suspended)
            return;
        record.State = RecordState.Resumed;
        record.Queue.Resumed.Enqueue(record);
        GiveTurn(record.Queue);
    }

    /// <summary>
    /// Closes a queue, and keeps only the records below its highest started offset. Its committable offset then covers
    /// every started record, so the partition's next owner repeats none.
    /// </summary>
    internal void Drain(PartitionQueue queue) => Close(queue, queue.HighestStarted);

    /// <summary>Closes a queue, and keeps only its running records.</summary>
    internal void Drop(PartitionQueue queue) => Close(queue, end: 0);

    /// <summary>
    /// Returns the earliest start of a running record that holds up a backlog; null if there is none.
    /// </summary>
    internal long? BlockedSince()
    {
        long? since = _running == workers && _records > workers + BacklogMin ? _lastStartAt : null;
        foreach (var record in _runningKeys.Values)
        {
            if (!(since <= record.StartedAt) && HasBacklog(record))
                since = record.StartedAt;
        }

        return since;
    }

    /// <summary>The upper half of a queue is for the fetches that are in flight when fetching pauses.</summary>
    private bool IsFull(PartitionQueue queue) => queue.Bytes >= QueueBytesMax / 2;

    private bool HasBacklog(ScheduledRecord record)
    {
        var waiting = 0;
        for (var next = record.Next; next is { State: RecordState.Queued } && waiting <= BacklogMin; next = next.Next)
            waiting++;
        return waiting > (IsFull(record.Queue) ? 0 : BacklogMin);
    }

    /// <summary>Drops the records at or above an offset that are not running. Earlier retries become due.</summary>
    private void Close(PartitionQueue queue, long end)
    {
        queue.IsClosed = true;
        var dropped = queue.Records.Where(r => r.Offset >= end && r.State != RecordState.Running).Reverse();
        foreach (var record in dropped.ToList())
        {
            Remove(record);
            record.OnDropped();
        }

        foreach (var record in queue.Records)
            Resume(record);
    }

    private bool MayStart(ScheduledRecord record)
    {
        if (record.State == RecordState.Resumed)
            return true;

        // In an outage, each record that starts would use up its attempts and become a dead letter.
        var (queue, isOutage) = (record.Queue, _failures.Count >= FailuresMax && record.Queue.Failures > 0);
        return !queue.IsPaused
            && (!isOutage || queue.IsClosed)
            && (!IsBackpressured || record.Node == queue.Records.First);
    }

    private ScheduledRecord? NextContender()
    {
        while (_contenders.TryDequeue(out var record))
        {
            if (record.State == RecordState.Removed)
                continue;
            if (MayStart(record))
                return record;
            record.Queue.Ready.Enqueue(record, record.Offset);
            GiveTurn(record.Queue);
        }

        return null;
    }

    private ScheduledRecord? NextInTurn()
    {
        PartitionQueue? chosen = null;
        for (var turn = _turns.First; turn is not null && chosen is not { Running: 0 }; )
        {
            var queue = turn.Value;
            turn = turn.Next;
            if (queue.Peek() is not { } record)
                _turns.Remove(queue.Turn);
            else if ((chosen is null || queue.Running < chosen.Running) && MayStart(record))
                chosen = queue;
        }

        if (chosen is null)
            return null;
        _turns.Remove(chosen.Turn);
        _turns.AddLast(chosen.Turn);
        return chosen.Take();
    }

    private void GiveTurn(PartitionQueue queue)
    {
        if (queue.Turn.List is null)
            _turns.AddLast(queue.Turn);
    }

    private void ReleaseWorker(ScheduledRecord record)
    {
        record.Queue.Running--;
        _running--;
        if (record.Key is { } key)
            _runningKeys.Remove(key);
        if (record.Contenders is not { } contenders)
            return;
        contenders.ForEach(_contenders.Enqueue);
        record.Contenders = null;
    }

    private void Forgive(ScheduledRecord record)
    {
        if (record.HasFailed && _failures.Remove(record))
            record.Queue.Failures--;
    }

    private void Remove(ScheduledRecord record)
    {
        Forgive(record);
        record.Queue.Remove(record);
        _records--;
        GiveTurn(record.Queue);
    }
}
