namespace RaftLog.Replication.Producers;

/// <summary>An intrusive linked list of producers in insertion order. A producer is in at most one list.</summary>
internal sealed class ProducerChain
{
    private ProducerStateEntry? _last;

    internal ProducerStateEntry? First { get; private set; }

    internal void Add(ProducerStateEntry producer)
    {
        (producer.Previous, producer.Next) = (_last, null);
        if (_last is null)
            First = producer;
        else
            _last.Next = producer;
        _last = producer;
    }

    internal void Remove(ProducerStateEntry producer)
    {
        if (producer.Previous is null)
            First = producer.Next;
        else
            producer.Previous.Next = producer.Next;
        if (producer.Next is null)
            _last = producer.Previous;
        else
            producer.Next.Previous = producer.Previous;
    }

    internal void Clear() => First = _last = null;
}
