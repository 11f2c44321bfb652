namespace RaftLog.Chaos.Histories;

/// <summary>One event in a history.</summary>
/// <param name="Kind">The event kind, which determines the fields in use.</param>
/// <param name="Actor">The id of a producer, consumer or replica; unique within each role.</param>
/// <param name="Partition">The partition, numbered consecutively across topics.</param>
/// <param name="Epoch">A leader epoch; -1 when not known.</param>
/// <param name="Offset">An offset; inclusive or exclusive depending on the kind.</param>
/// <param name="Value">A record's value as a number, at least 0 and unique over the whole history.</param>
internal readonly record struct HistoryEvent(
    HistoryEventKind Kind,
    int Actor,
    int Partition,
    int Epoch,
    long Offset,
    long Value
)
{
    public static HistoryEvent Sent(int producer, int partition, long value) =>
        new(HistoryEventKind.Sent, producer, partition, -1, -1, value);

    public static HistoryEvent Acknowledged(int producer, int partition, long value, long offset) =>
        new(HistoryEventKind.Acknowledged, producer, partition, -1, offset, value);

    public static HistoryEvent Failed(int producer, int partition, long value) =>
        new(HistoryEventKind.Failed, producer, partition, -1, -1, value);

    public static HistoryEvent Unknown(int producer, int partition, long value) =>
        new(HistoryEventKind.Unknown, producer, partition, -1, -1, value);

    public static HistoryEvent Positioned(int consumer, int partition, long offset) =>
        new(HistoryEventKind.Positioned, consumer, partition, -1, offset, -1);

    public static HistoryEvent Read(int consumer, int partition, long offset, long value, int epoch = -1) =>
        new(HistoryEventKind.Read, consumer, partition, epoch, offset, value);

    public static HistoryEvent EndAsked(int actor, int partition) =>
        new(HistoryEventKind.EndAsked, actor, partition, -1, -1, -1);

    public static HistoryEvent EndTold(int actor, int partition, long end) =>
        new(HistoryEventKind.EndTold, actor, partition, -1, end, -1);

    public static HistoryEvent FinallyRead(int partition, long offset, long value, int epoch = -1) =>
        new(HistoryEventKind.FinallyRead, 0, partition, epoch, offset, value);

    public static HistoryEvent FinalStart(int partition, long offset) =>
        new(HistoryEventKind.FinalStart, 0, partition, -1, offset, -1);

    public static HistoryEvent FinalEnd(int partition, long end) =>
        new(HistoryEventKind.FinalEnd, 0, partition, -1, end, -1);

    public static HistoryEvent ReplicaEntry(int replica, int partition, long index, int term, long fingerprint) =>
        new(HistoryEventKind.ReplicaEntry, replica, partition, term, index, fingerprint);
}
