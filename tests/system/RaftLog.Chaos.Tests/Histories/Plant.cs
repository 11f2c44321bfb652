using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Tests.Histories;

/// <summary>Injects one anomaly into a valid history, at a position chosen by the seed.</summary>
internal static class Plant
{
    private const long UnsentValue = 1_000_000;

    public static bool TryPlant(Anomaly anomaly, List<HistoryEvent> history, int seed)
    {
        var random = new Random(seed);
        return anomaly switch
        {
            Anomaly.InconsistentOffset => Replace(
                history,
                random,
                e => IsRead(e) && IsReadTwice(history, e),
                e => e with { Value = UnsentValue }
            ),
            Anomaly.OutOfNowhere => Replace(history, random, IsRead, e => e with { Value = UnsentValue }),
            Anomaly.Duplicate => ReadAgainElsewhere(history, random),
            Anomaly.LostWrite => Forget(history, random, moveEnd: false),
            Anomaly.Unseen => Forget(history, random, moveEnd: true),
            Anomaly.Vanished => ForgetWhatWasRead(history, random),
            Anomaly.FailedWriteVisible => Replace(
                history,
                random,
                e => e.Kind == HistoryEventKind.Acknowledged && IsFinallyRead(history, e),
                e => HistoryEvent.Failed(e.Actor, e.Partition, e.Value)
            ),
            Anomaly.ReorderedSend => SwapSends(history, random),
            Anomaly.ReorderedRead => GoBack(history, random),
            Anomaly.SkippedRead => SkipAhead(history, random),
            Anomaly.HighWatermarkRegression => TellLess(history, random, e => e.Kind == HistoryEventKind.Read),
            Anomaly.StaleEnd => TellLess(history, random, e => e.Kind == HistoryEventKind.Acknowledged),
            Anomaly.EpochOrder => Replace(
                history,
                random,
                e => e.Kind == HistoryEventKind.FinallyRead && HasSuccessor(history, e),
                e => e with { Epoch = e.Epoch + 1000 }
            ),
            Anomaly.ReplicaInequality => Replace(
                history,
                random,
                e => e.Kind == HistoryEventKind.ReplicaEntry && e.Offset > 2,
                e => e with { Value = ~e.Value }
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(anomaly)),
        };
    }

    private static bool Replace(
        List<HistoryEvent> history,
        Random random,
        Predicate<HistoryEvent> where,
        Func<HistoryEvent, HistoryEvent> by
    )
    {
        if (!TryFind(history, random, where, out var at))
            return false;
        history[at] = by(history[at]);
        return true;
    }

    private static bool ReadAgainElsewhere(List<HistoryEvent> history, Random random)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.FinallyRead, out var at))
            return false;
        var end = history.FindIndex(e => e.Kind == HistoryEventKind.FinalEnd && e.Partition == history[at].Partition);
        history.Insert(
            end,
            HistoryEvent.FinallyRead(
                history[at].Partition,
                history[end].Offset,
                history[at].Value,
                history[end - 1].Epoch
            )
        );
        return true;
    }

    /// <summary>Removes an acknowledged record from the final read.</summary>
    private static bool Forget(List<HistoryEvent> history, Random random, bool moveEnd)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.Acknowledged, out var at))
            return false;
        var lost = history[at];
        history.RemoveAll(e =>
            e.Kind == HistoryEventKind.FinallyRead
            && e.Partition == lost.Partition
            && (moveEnd ? e.Offset >= lost.Offset : e.Offset == lost.Offset)
        );
        if (moveEnd)
            history[history.FindIndex(e => e.Kind == HistoryEventKind.FinalEnd && e.Partition == lost.Partition)] =
                HistoryEvent.FinalEnd(lost.Partition, lost.Offset);
        return true;
    }

    private static bool ForgetWhatWasRead(List<HistoryEvent> history, Random random)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.Read, out var at))
            return false;
        var taken = history[at];
        history.RemoveAll(e =>
            e.Kind == HistoryEventKind.FinallyRead && e.Partition == taken.Partition && e.Offset == taken.Offset
        );
        return true;
    }

    private static bool SwapSends(List<HistoryEvent> history, Random random)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.Sent && IsPlaced(history, e), out var first))
            return false;
        var e = history[first];
        var second = history.FindIndex(first + 1, s =>
            s.Kind == HistoryEventKind.Sent && s.Actor == e.Actor && s.Partition == e.Partition && IsPlaced(history, s)
        );
        if (second < 0)
            return false;
        (history[first], history[second]) = (history[second], history[first]);
        return true;
    }

    private static bool GoBack(List<HistoryEvent> history, Random random)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.Read, out var at))
            return false;
        history.Insert(at + 1, history[at]);
        return true;
    }

    private static bool SkipAhead(List<HistoryEvent> history, Random random)
    {
        if (!TryFind(history, random, e => e.Kind == HistoryEventKind.Read && HasSuccessor(history, e), out var at))
            return false;
        history[at] = HistoryEvent.Positioned(history[at].Actor, history[at].Partition, history[at].Offset);
        var next = history.FindIndex(at + 1, e =>
            e.Actor == history[at].Actor
            && e.Partition == history[at].Partition
            && e.Kind is HistoryEventKind.Read or HistoryEventKind.Positioned
        );
        return next > 0 && history[next].Kind == HistoryEventKind.Read;
    }

    private static bool TellLess(List<HistoryEvent> history, Random random, Predicate<HistoryEvent> known)
    {
        if (!TryFind(history, random, known, out var at))
            return false;
        var (partition, offset) = (history[at].Partition, history[at].Offset);
        history.InsertRange(
            at + 1,
            [HistoryEvent.EndAsked(99, partition), HistoryEvent.EndTold(99, partition, offset)]
        );
        return true;
    }

    private static bool IsRead(HistoryEvent e) => e.Kind is HistoryEventKind.Read or HistoryEventKind.FinallyRead;

    private static bool IsReadTwice(List<HistoryEvent> history, HistoryEvent e) =>
        history.Count(o => IsRead(o) && o.Partition == e.Partition && o.Offset == e.Offset) > 1;

    private static bool IsPlaced(List<HistoryEvent> history, HistoryEvent e) =>
        history.Exists(o => IsRead(o) && o.Value == e.Value);

    private static bool IsFinallyRead(List<HistoryEvent> history, HistoryEvent e) =>
        history.Exists(o => o.Kind == HistoryEventKind.FinallyRead && o.Value == e.Value);

    private static bool HasSuccessor(List<HistoryEvent> history, HistoryEvent e) =>
        history.Exists(o =>
            o.Kind == HistoryEventKind.FinallyRead && o.Partition == e.Partition && o.Offset > e.Offset
        );

    private static bool TryFind(List<HistoryEvent> history, Random random, Predicate<HistoryEvent> where, out int at)
    {
        var places = Enumerable.Range(0, history.Count).Where(i => where(history[i])).ToList();
        at = places.Count == 0 ? -1 : places[random.Next(places.Count)];
        return at >= 0;
    }
}
