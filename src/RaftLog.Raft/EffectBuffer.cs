using System.Runtime.CompilerServices;

namespace RaftLog.Raft;

/// <summary>
/// A queue of effects, such as messages to send. The driver receives the queued effects as one span, and they are
/// removed once the driver has executed them. Effects added in the meantime are queued for the next span. The array is
/// reused, so steady traffic does not allocate.
/// </summary>
internal sealed class EffectBuffer<T>
{
    private T[] _items = [];
    private int _count;
    private int _handedOut;

    public int Count => _count;

    public bool HasNew => _count > _handedOut;

    public ref T this[int index] => ref _items[index];

    public ReadOnlySpan<T> Items => new(_items, 0, _count);

    public void Add(in T item)
    {
        if (_count == _items.Length)
            Grow(_count + 1);
        _items[_count++] = item;
    }

    /// <summary>Removes the items from the index onward. None of them may have been handed out.</summary>
    public void RemoveFrom(int index)
    {
        Primitives.Invariant.Check(index >= _handedOut && index <= _count);
        Clear(index, _count - index);
        _count = index;
    }

    /// <summary>
    /// Removes the items that match <paramref name="condition"/> and have not been handed out, preserving order.
    /// </summary>
    public void RemoveNew(Predicate<T> condition)
    {
        var kept = _handedOut;
        for (var i = _handedOut; i < _count; i++)
        {
            if (!condition(_items[i]))
                _items[kept++] = _items[i];
        }

        Clear(kept, _count - kept);
        _count = kept;
    }

    public ReadOnlySpan<T> HandOut()
    {
        _handedOut = _count;
        return new ReadOnlySpan<T>(_items, 0, _count);
    }

    /// <summary>Removes the items that were handed out.</summary>
    public void Advance()
    {
        if (_handedOut == 0)
            return;
        var rest = _count - _handedOut;
        if (rest > 0)
            Array.Copy(_items, _handedOut, _items, 0, rest);
        Clear(rest, _count - rest);
        _count = rest;
        _handedOut = 0;
    }

    private void Clear(int start, int length)
    {
        // Clear removed slots so that they do not keep borrowed payloads alive.
        if (RuntimeHelpers.IsReferenceOrContainsReferences<T>())
            _items.AsSpan(start, length).Clear();
    }

    // Allocates a new array, so a span that was handed out stays valid.
    private void Grow(int needed) => Array.Resize(ref _items, Math.Max(needed, Math.Max(4, _items.Length * 2)));
}
