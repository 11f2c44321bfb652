using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Histories;

/// <summary>
/// Checks a history of sends, reads, end offsets and replica entries in one pass, using a few dozen bytes per record.
/// Relies only on the guarantees to clients, not on the log's implementation. Offset gaps are allowed.
/// </summary>
/// <remarks>The definitions follow Jepsen's Kafka workload, with additions; see <see cref="Anomaly"/>.</remarks>
internal sealed class LogChecker
{
    private readonly CheckReport _report = new();
    private readonly Dictionary<int, PartitionLedger> _partitions = [];
    private readonly Dictionary<int, ReplicaLedger> _replicas = [];
    private readonly Dictionary<long, Write> _writes = [];
    private readonly Dictionary<(int Producer, int Partition), List<long>> _sends = [];
    private readonly Dictionary<(int Consumer, int Partition), long> _positions = [];
    private readonly List<(int Consumer, int Partition, long From, long To)> _skips = [];
    private readonly Dictionary<(int Actor, int Partition), (long Seen, long Acknowledged)> _asked = [];

    /// <summary>Checks a complete history.</summary>
    public static CheckReport Check(IEnumerable<HistoryEvent> history)
    {
        var checker = new LogChecker();
        foreach (var e in history)
            checker.Add(in e);
        return checker.Close();
    }

    /// <summary>Processes the next event.</summary>
    public void Add(in HistoryEvent e)
    {
        switch (e.Kind)
        {
            case HistoryEventKind.Sent:
                Send(in e);
                break;
            case HistoryEventKind.Acknowledged:
                Acknowledge(in e);
                break;
            case HistoryEventKind.Failed:
                Settle(in e, Fate.Failed);
                break;
            case HistoryEventKind.Unknown:
                Settle(in e, Fate.Unknown);
                break;
            case HistoryEventKind.Positioned:
                Position(in e);
                break;
            case HistoryEventKind.Read:
                Read(in e);
                break;
            case HistoryEventKind.FinallyRead:
                ReadValue(in e, isFinal: true);
                break;
            case HistoryEventKind.FinalStart:
                LedgerOf(e.Partition).FinalStart = e.Offset;
                break;
            case HistoryEventKind.FinalEnd:
                LedgerOf(e.Partition).FinalEnd = e.Offset;
                break;
            case HistoryEventKind.EndAsked:
                AskEnd(in e);
                break;
            case HistoryEventKind.EndTold:
                TellEnd(in e);
                break;
            case HistoryEventKind.ReplicaEntry:
                AddReplicaEntry(in e);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(e), e.Kind, "No such kind of event.");
        }
    }

    /// <summary>Runs the checks that need the complete history. No events may be added afterwards.</summary>
    public CheckReport Close()
    {
        foreach (var (partition, ledger) in _partitions)
        {
            if (ledger.FinalEnd < 0)
                _report.PartitionsUnjudged++;
            ledger.Close();
            if (_replicas.Remove(partition, out var replicas))
                replicas.Close();
        }

        foreach (var replicas in _replicas.Values)
            replicas.Close();
        foreach (var ((producer, partition), values) in _sends)
            JudgeOrder(producer, partition, values);
        foreach (var (consumer, partition, from, to) in _skips)
        {
            var skipped = LedgerOf(partition).FirstKnown(from, to);
            if (skipped >= 0)
                _report.Add(
                    Anomaly.SkippedRead,
                    partition,
                    $"consumer {consumer} went from {from - 1} to {to} over {skipped}"
                );
        }

        foreach (var (value, write) in _writes)
        {
            if (write.Fate == Fate.Failed && write.Offset >= 0)
                _report.Add(
                    Anomaly.FailedWriteVisible,
                    write.Partition,
                    $"{value} failed and is at offset {write.Offset}"
                );
            if (
                write.Fate == Fate.AcknowledgedSomewhere
                && write.Offset < 0
                && LedgerOf(write.Partition) is { FinalEnd: >= 0, FinalStart: 0 }
            )
                _report.Add(
                    Anomaly.LostWrite,
                    write.Partition,
                    $"{value} was acknowledged without an offset and is nowhere"
                );
        }

        return _report;
    }

    private void Send(in HistoryEvent e)
    {
        _report.Operations++;
        _report.Sent++;
        LedgerOf(e.Partition);
        ref var write = ref CollectionsMarshal.GetValueRefOrAddDefault(_writes, e.Value, out var isKnown);
        if (isKnown)
            _report.Add(Anomaly.OutOfNowhere, e.Partition, $"{e.Value} was there before producer {e.Actor} sent it");
        else
            write = new Write(e.Partition);
        if (!_sends.TryGetValue((e.Actor, e.Partition), out var values))
            _sends[(e.Actor, e.Partition)] = values = [];
        values.Add(e.Value);
    }

    private void Acknowledge(in HistoryEvent e)
    {
        _report.Operations++;
        _report.Acknowledged++;
        if (e.Offset < 0)
        {
            AcknowledgeSomewhere(in e);
            return;
        }

        Place(in e);
        LedgerOf(e.Partition).Acknowledge(e.Offset, e.Value);
    }

    /// <summary>
    /// Records a retry that the broker acknowledged as a duplicate with an unknown offset. The record must appear in
    /// the log.
    /// </summary>
    private void AcknowledgeSomewhere(in HistoryEvent e)
    {
        _report.AcknowledgedWithoutOffset++;
        ref var write = ref CollectionsMarshal.GetValueRefOrAddDefault(_writes, e.Value, out var isKnown);
        if (!isKnown)
        {
            write = new Write(e.Partition);
            _report.Add(Anomaly.OutOfNowhere, e.Partition, $"{e.Value} was acknowledged but never produced");
        }

        write.Fate = Fate.AcknowledgedSomewhere;
    }

    private void Settle(in HistoryEvent e, Fate fate)
    {
        _report.Operations++;
        if (fate == Fate.Unknown)
            _report.Unknown++;
        ref var write = ref CollectionsMarshal.GetValueRefOrNullRef(_writes, e.Value);
        if (!Unsafe.IsNullRef(ref write))
            write.Fate = fate;
    }

    private void Position(in HistoryEvent e)
    {
        if (e.Offset < 0)
            _positions.Remove((e.Actor, e.Partition));
        else
            _positions[(e.Actor, e.Partition)] = e.Offset;
    }

    private void Read(in HistoryEvent e)
    {
        ReadValue(in e, isFinal: false);
        if (_positions.TryGetValue((e.Actor, e.Partition), out var expected))
        {
            if (e.Offset < expected)
                _report.Add(
                    Anomaly.ReorderedRead,
                    e.Partition,
                    $"consumer {e.Actor} was at {expected} and was given {e.Offset}"
                );
            else if (e.Offset > expected)
                _skips.Add((e.Actor, e.Partition, expected, e.Offset));
        }

        _positions[(e.Actor, e.Partition)] = e.Offset + 1;
    }

    private void ReadValue(in HistoryEvent e, bool isFinal)
    {
        _report.Operations++;
        _report.Read++;
        Place(in e);
        LedgerOf(e.Partition).Read(e.Offset, e.Value, e.Epoch, isFinal);
    }

    private void AskEnd(in HistoryEvent e)
    {
        var ledger = LedgerOf(e.Partition);
        _asked[(e.Actor, e.Partition)] = (ledger.SeenEnd, ledger.AcknowledgedEnd);
    }

    private void TellEnd(in HistoryEvent e)
    {
        _report.Operations++;
        _report.EndsTold++;
        if (_asked.Remove((e.Actor, e.Partition), out var before))
        {
            if (e.Offset < before.Seen)
                _report.Add(
                    Anomaly.HighWatermarkRegression,
                    e.Partition,
                    $"the end was told as {e.Offset}, and had been seen at {before.Seen}"
                );
            if (e.Offset < before.Acknowledged)
                _report.Add(
                    Anomaly.StaleEnd,
                    e.Partition,
                    $"the end was told as {e.Offset}, and offset {before.Acknowledged - 1} had been acknowledged"
                );
        }

        LedgerOf(e.Partition).SeeEnd(e.Offset);
    }

    private void AddReplicaEntry(in HistoryEvent e)
    {
        _report.Operations++;
        _report.ReplicaEntries++;
        if (!_replicas.TryGetValue(e.Partition, out var ledger))
            _replicas[e.Partition] = ledger = new ReplicaLedger(e.Partition, _report);
        ledger.Add(e.Actor, e.Offset, e.Epoch, e.Value);
    }

    /// <summary>Records that a value was observed at an offset.</summary>
    private void Place(in HistoryEvent e)
    {
        ref var write = ref CollectionsMarshal.GetValueRefOrAddDefault(_writes, e.Value, out var isKnown);
        if (!isKnown)
        {
            write = new Write(e.Partition);
            _report.Add(Anomaly.OutOfNowhere, e.Partition, $"{e.Value} at offset {e.Offset} was never produced");
        }

        if (write.Partition != e.Partition)
            _report.Add(
                Anomaly.Duplicate,
                e.Partition,
                $"{e.Value} is at offset {e.Offset} and belongs to partition {write.Partition}"
            );
        else if (write.Offset < 0)
            write.Offset = e.Offset;
        else if (write.Offset != e.Offset)
            _report.Add(Anomaly.Duplicate, e.Partition, $"{e.Value} is at the offsets {write.Offset} and {e.Offset}");
    }

    private void JudgeOrder(int producer, int partition, List<long> values)
    {
        var (lastValue, lastOffset) = (-1L, -1L);
        foreach (var value in values)
        {
            var write = _writes[value];
            if (write.Partition != partition || write.Offset < 0)
                continue;
            if (write.Offset < lastOffset)
            {
                _report.Add(
                    Anomaly.ReorderedSend,
                    partition,
                    $"producer {producer} sent {lastValue} before {value}, which are at {lastOffset} and {write.Offset}"
                );
            }

            (lastValue, lastOffset) = (value, write.Offset);
        }
    }

    private PartitionLedger LedgerOf(int partition)
    {
        if (!_partitions.TryGetValue(partition, out var ledger))
            _partitions[partition] = ledger = new PartitionLedger(partition, _report);
        return ledger;
    }

    private enum Fate : byte
    {
        Open,
        Unknown,
        Failed,
        AcknowledgedSomewhere,
    }

    [StructLayout(LayoutKind.Auto)]
    private record struct Write(int Partition, long Offset, Fate Fate)
    {
        public Write(int partition)
            : this(partition, -1, Fate.Open) { }
    }
}
