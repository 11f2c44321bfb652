namespace RaftLog.Client.Consuming.Scheduling;

/// <summary>A record in a <see cref="RecordScheduler"/>. Only the scheduler changes its state.</summary>
/// <param name="queue">The queue of the record's partition.</param>
/// <param name="offset">The record's offset.</param>
/// <param name="key">The ordering key; null for an unordered record.</param>
/// <param name="bytes">The memory that the record occupies.</param>
internal class ScheduledRecord(PartitionQueue queue, long offset, long? key, int bytes)
{
    internal PartitionQueue Queue => queue;

    internal long Offset => offset;

    internal long? Key => key;

    internal int Bytes => bytes;

    internal RecordState State { get; set; }

    /// <summary>The timestamp of the latest start.</summary>
    internal long StartedAt { get; set; }

    /// <summary>True once the record has waited for a retry.</summary>
    internal bool HasFailed { get; set; }

    /// <summary>The record's place in <see cref="PartitionQueue.Records"/>.</summary>
    internal LinkedListNode<ScheduledRecord>? Node { get; set; }

    /// <summary>The next record with the same key in the same partition.</summary>
    internal ScheduledRecord? Next { get; set; }

    /// <summary>The records of other partitions that wait for the key while this record runs.</summary>
    internal List<ScheduledRecord>? Contenders { get; set; }

    /// <summary>
    /// Called if the scheduler removes the record before it has finished. Must not call the scheduler.
    /// </summary>
    internal virtual void OnDropped() { }
}
