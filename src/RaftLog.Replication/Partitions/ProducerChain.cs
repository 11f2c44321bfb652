namespace RaftLog.Replication.Partitions;

/// <summary>An intrusive linked list of producers in insertion order. A producer is in at most one list.</summary>
internal sealed class ProducerChain
{
    private ProducerStateEntry? _last;

    internal ProducerStateEntry? First { get; private set; }

    internal void Add(ProducerStateEntry producer)
    {
        (producer.Before, producer.After) = (_last, null);
        if (_last is null) First = producer;
        else _last.After = producer;
        _last = producer;
    }

    internal void Remove(ProducerStateEntry producer)
    {
        if (producer.Before is null) First = producer.After;
        else producer.Before.After = producer.After;
        if (producer.After is null) _last = producer.Before;
        else producer.After.Before = producer.Before;
    }

    internal void Clear() => First = _last = null;
}
