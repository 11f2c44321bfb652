using System.Runtime.InteropServices;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>
/// Lets the partitions of a large Metadata response share equal lists of broker ids. The response is alive during
/// several garbage collections, which would otherwise promote three lists per partition.
/// </summary>
internal sealed class SharedNodeLists : IEqualityComparer<List<int>>
{
    /// <summary>A smaller topic has few equal lists.</summary>
    internal const int PartitionsMin = 100;

    private readonly HashSet<List<int>> _lists;

    internal SharedNodeLists() => _lists = new(this);

    /// <summary>Returns the first list that had these ids. It must not be changed.</summary>
    internal List<int> Share(List<int> ids)
    {
        if (_lists.TryGetValue(ids, out var shared))
            return shared;
        _lists.Add(ids);
        return ids;
    }

    public bool Equals(List<int>? x, List<int>? y) =>
        CollectionsMarshal.AsSpan(x).SequenceEqual(CollectionsMarshal.AsSpan(y));

    public int GetHashCode(List<int> obj)
    {
        var hash = new HashCode();
        hash.AddBytes(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(obj)));
        return hash.ToHashCode();
    }
}
