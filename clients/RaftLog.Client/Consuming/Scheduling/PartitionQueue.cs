namespace RaftLog.Client.Consuming.Scheduling;

/// <summary>
/// The unfinished records of one partition in a <see cref="RecordScheduler"/>, linked into one queue per key.
/// </summary>
internal class PartitionQueue
{
    private readonly Dictionary<long, ScheduledRecord> _lastOfKey = [];

    internal PartitionQueue() => Turn = new(this);

    /// <summary>True while no queued record may start.</summary>
    internal bool IsPaused { get; set; }

    internal bool IsEmpty => Records.Count == 0;

    internal long Bytes { get; private set; }

    /// <summary>All records, in offset order.</summary>
    internal LinkedList<ScheduledRecord> Records { get; } = new();

    /// <summary>The queued records that are the first of their key, by offset.</summary>
    internal PriorityQueue<ScheduledRecord, long> Ready { get; } = new();

    /// <summary>The records whose retry is due.</summary>
    internal Queue<ScheduledRecord> Resumed { get; } = new();

    /// <summary>The queue's place in the scheduler's round robin.</summary>
    internal LinkedListNode<PartitionQueue> Turn { get; }

    /// <summary>The number of workers that the partition occupies.</summary>
    internal int Running { get; set; }

    /// <summary>The partition's share of the scheduler's counted failures.</summary>
    internal int Failures { get; set; }

    internal long HighestStarted { get; set; } = -1;

    /// <summary>True once the queue accepts no records, and allows no further retries.</summary>
    internal bool IsClosed { get; set; }

    internal void Add(ScheduledRecord record)
    {
        record.Node = Records.AddLast(record);
        Bytes += record.Bytes;
        if (record.Key is { } key && _lastOfKey.TryGetValue(key, out var last))
            last.Next = record;
        else
            Ready.Enqueue(record, record.Offset);
        if (record.Key is not null)
            _lastOfKey[record.Key.Value] = record;
    }

    /// <summary>Removes a record. The next record of its key becomes ready.</summary>
    internal void Remove(ScheduledRecord record)
    {
        Records.Remove(record.Node!); // Add has set Node.
        Bytes -= record.Bytes;
        record.State = RecordState.Removed;
        if (record.Next is { State: RecordState.Queued } next)
            Ready.Enqueue(next, next.Offset);
        else if (record.Key is { } key)
            _lastOfKey.Remove(key);
    }

    /// <summary>Returns the record to start next; null if every key is busy. Due retries come first.</summary>
    internal ScheduledRecord? Peek()
    {
        while (Resumed.TryPeek(out var resumed))
        {
            if (resumed.State != RecordState.Removed)
                return resumed;
            Resumed.Dequeue();
        }

        while (Ready.TryPeek(out var ready, out _))
        {
            if (ready.State != RecordState.Removed)
                return ready;
            Ready.Dequeue();
        }

        return null;
    }

    /// <summary>Takes the record that <see cref="Peek"/> has just returned.</summary>
    internal ScheduledRecord Take() => Resumed.TryDequeue(out var resumed) ? resumed : Ready.Dequeue();
}
