using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Tests.Histories;

/// <summary>
/// Generates a valid client history from a list of numbers. Covers multiple in-flight records, late or missing
/// acknowledgements, unknown outcomes, offset gaps, leader changes, consumers that lag and seek, and concurrent end
/// offset requests.
/// </summary>
internal sealed class GoodHistory
{
    private const int Partitions = 3;
    private const int Producers = 3;
    private const int Consumers = 2;
    private const int Replicas = 3;

    private readonly List<HistoryEvent> _events = [];
    private readonly Log[] _logs = [.. Enumerable.Range(0, Partitions).Select(_ => new Log())];
    private readonly Queue<long>[,] _pending = new Queue<long>[Producers, Partitions];
    private readonly List<(int Producer, int Partition, long Value, long Offset)> _owed = [];
    private readonly long[,] _positions = new long[Consumers, Partitions];
    private readonly Dictionary<(int Actor, int Partition), long> _asked = [];
    private long _nextValue;

    private GoodHistory()
    {
        for (var i = 0; i < Producers; i++)
        {
            for (var p = 0; p < Partitions; p++)
                _pending[i, p] = new Queue<long>();
        }
    }

    public static List<HistoryEvent> Of(IEnumerable<uint> script)
    {
        var history = new GoodHistory();
        foreach (var step in script)
            history.Step(step);
        history.Finish();
        return history._events;
    }

    private void Step(uint step)
    {
        var partition = (int)(step / 16 % Partitions);
        var who = (int)(step / 64);
        switch (step % 16)
        {
            case 0 or 1 or 2 or 3:
                Send(who % Producers, partition);
                break;
            case 4 or 5 or 6:
                Append(who % Producers, partition);
                break;
            case 7 or 8:
                Answer(who);
                break;
            case 9 or 10 or 11:
                Read(who % Consumers, partition);
                break;
            case 12:
                _logs[partition].Epoch++;
                if (who % 2 == 0)
                    _logs[partition].Records.Add(null);
                break;
            case 13:
                Seek(who % Consumers, partition, who / Consumers);
                break;
            case 14:
                _asked[(who % Consumers, partition)] = _logs[partition].Records.Count;
                _events.Add(HistoryEvent.EndAsked(who % Consumers, partition));
                break;
            default:
                TellEnd(who % Consumers, partition, who / Consumers);
                break;
        }
    }

    private void Send(int producer, int partition)
    {
        var value = _nextValue++;
        _events.Add(HistoryEvent.Sent(producer, partition, value));
        _pending[producer, partition].Enqueue(value);
    }

    private void Append(int producer, int partition)
    {
        if (!_pending[producer, partition].TryDequeue(out var value))
            return;
        var log = _logs[partition];
        _owed.Add((producer, partition, value, log.Records.Count));
        log.Records.Add((value, log.Epoch));
    }

    private void Answer(int which)
    {
        if (_owed.Count == 0)
            return;
        var (producer, partition, value, offset) = _owed[which % _owed.Count];
        _owed.RemoveAt(which % _owed.Count);
        _events.Add(
            which % 8 == 0
                ? HistoryEvent.Unknown(producer, partition, value)
                : HistoryEvent.Acknowledged(producer, partition, value, offset)
        );
    }

    private void Read(int consumer, int partition)
    {
        var records = _logs[partition].Records;
        ref var position = ref _positions[consumer, partition];
        while (position < records.Count && records[(int)position] is null)
            position++;
        if (position >= records.Count)
            return;
        var (value, epoch) = records[(int)position]!.Value;
        _events.Add(HistoryEvent.Read(consumer, partition, position++, value, epoch));
    }

    private void Seek(int consumer, int partition, int to)
    {
        var offset = to % (_logs[partition].Records.Count + 1);
        _positions[consumer, partition] = offset;
        _events.Add(HistoryEvent.Positioned(consumer, partition, offset));
    }

    private void TellEnd(int actor, int partition, int choice)
    {
        // Any end offset that held between the request and the response is valid.
        if (!_asked.Remove((actor, partition), out var atLeast))
            return;
        _events.Add(
            HistoryEvent.EndTold(actor, partition, atLeast + (choice % (_logs[partition].Records.Count - atLeast + 1)))
        );
    }

    private void Finish()
    {
        // The remaining records may or may not have been written. Only unwritten records may be reported as failed.
        for (var producer = 0; producer < Producers; producer++)
        {
            for (var partition = 0; partition < Partitions; partition++)
            {
                foreach (var value in _pending[producer, partition])
                    _events.Add(HistoryEvent.Failed(producer, partition, value));
            }
        }

        for (var partition = 0; partition < Partitions; partition++)
        {
            var records = _logs[partition].Records;
            _events.Add(HistoryEvent.FinalStart(partition, 0));
            for (var offset = 0; offset < records.Count; offset++)
            {
                if (records[offset] is var (value, epoch))
                    _events.Add(HistoryEvent.FinallyRead(partition, offset, value, epoch));
            }

            _events.Add(HistoryEvent.FinalEnd(partition, records.Count));
            for (var replica = 0; replica < Replicas; replica++)
                Dump(replica, partition);
        }
    }

    private void Dump(int replica, int partition)
    {
        var records = _logs[partition].Records;
        var term = 0;
        for (var index = 0; index < records.Count; index++)
        {
            // Replicas may have different log start offsets.
            term = records[index]?.Epoch ?? term;
            if (index >= replica)
                _events.Add(HistoryEvent.ReplicaEntry(replica, partition, index + 1, term, (index * 7919L) + term));
        }
    }

    private sealed class Log
    {
        public List<(long Value, int Epoch)?> Records { get; } = [];

        public int Epoch { get; set; } = 1;
    }
}
