namespace RaftLog.Replication.Writing;

/// <summary>
/// Measures the <see cref="ProduceTimes"/> of a partition's batches. Used only on the pump unless noted.
/// </summary>
internal sealed class ProduceTimer(TimeProvider time, IReplicationObserver observer)
{
    internal LocalFsyncTimes Fsyncs { get; } = new(time);

    /// <summary>Thread-safe.</summary>
    internal void Posted(PendingProduce produce) => produce.PostedAt = time.GetTimestamp();

    internal void Appended(PendingProduce produce)
    {
        produce.AppendedAt = time.GetTimestamp();
        produce.Times = new(time.GetElapsedTime(produce.PostedAt, produce.AppendedAt), TimeSpan.Zero, TimeSpan.Zero);
    }

    internal void Written(PendingProduce produce) =>
        produce.Times = produce.Times with { Disk = time.GetElapsedTime(produce.AppendedAt) };

    internal void Committed(PendingProduce produce)
    {
        var whole = time.GetElapsedTime(produce.AppendedAt);
        var disk = Fsyncs.TakeUpTo(produce.Index) is { } syncedAt
            ? time.GetElapsedTime(produce.AppendedAt, syncedAt)
            : whole;
        produce.Times = produce.Times with { Disk = disk, Followers = whole - disk };
        observer.Committed(whole);
    }
}
