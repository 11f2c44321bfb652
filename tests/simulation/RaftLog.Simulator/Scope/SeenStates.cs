using System.Numerics;

namespace RaftLog.Simulator.Scope;

/// <summary>
/// A set of 64-bit hashes in one array. With 10^7 states, the probability of a collision is about 3 in a million.
/// </summary>
internal sealed class SeenStates(long statesMax)
{
    private readonly ulong[] _slots = new ulong[BitOperations.RoundUpToPowerOf2((ulong)(statesMax * 3 / 2) + 1024)];

    internal long Count { get; private set; }

    /// <summary>Adds a state. Returns false if it was already present.</summary>
    internal bool Add(ReadOnlySpan<int> state, ReadOnlySpan<int> messages)
    {
        var hash = 14695981039346656037UL;
        foreach (var value in state)
            hash = Mix(hash, value);
        hash = Mix(hash, -7);
        foreach (var value in messages)
            hash = Mix(hash, value);
        hash |= 1;
        var mask = (ulong)_slots.Length - 1;
        for (var slot = (hash >> 7) & mask; ; slot = (slot + 1) & mask)
        {
            if (_slots[slot] == hash)
                return false;
            if (_slots[slot] != 0)
                continue;
            Invariant.Check(Count < _slots.Length - 1);
            _slots[slot] = hash;
            Count++;
            return true;
        }
    }

    private static ulong Mix(ulong hash, int value)
    {
        hash = (hash ^ (uint)value) * 0x9E3779B97F4A7C15;
        return hash ^ (hash >> 32);
    }
}
