using System.Runtime.InteropServices;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// Queued heartbeats and acknowledgements. Rows of the same kind and group are coalesced when that loses no
/// information.
/// </summary>
internal sealed class BeatTable
{
    /// <summary>Below this row count, a linear scan is faster than hashing.</summary>
    private const int ScanRowsMax = 16;

    private readonly List<Beat> _rows = [];
    private readonly Dictionary<(RaftGroupId Group, BeatKind Kind), int> _rowIndexes = [];

    internal int Count => _rows.Count;

    internal ReadOnlySpan<Beat> Rows => CollectionsMarshal.AsSpan(_rows);

    /// <summary>Adds a row, or replaces a queued row that it supersedes.</summary>
    /// <returns>False if the row replaced another.</returns>
    internal bool Add(in Beat beat)
    {
        if (Find(beat) is var place and >= 0)
        {
            ref var earlier = ref CollectionsMarshal.AsSpan(_rows)[place];
            if (beat.Supersedes(earlier))
            {
                earlier = beat;
                return false;
            }
        }

        _rows.Add(beat);
        if (_rows.Count == ScanRowsMax)
            Index();
        else if (_rows.Count > ScanRowsMax)
            _rowIndexes[(beat.Group, beat.Kind)] = _rows.Count - 1;
        return true;
    }

    internal void Clear()
    {
        _rows.Clear();
        _rowIndexes.Clear();
    }

    /// <summary>The latest row of the same group and kind, or -1.</summary>
    private int Find(in Beat beat)
    {
        if (_rows.Count >= ScanRowsMax)
            return _rowIndexes.GetValueOrDefault((beat.Group, beat.Kind), -1);
        var rows = CollectionsMarshal.AsSpan(_rows);
        for (var i = rows.Length - 1; i >= 0; i--)
        {
            if (rows[i].Kind == beat.Kind && rows[i].Group == beat.Group)
                return i;
        }

        return -1;
    }

    private void Index()
    {
        for (var i = 0; i < _rows.Count; i++)
            _rowIndexes[(_rows[i].Group, _rows[i].Kind)] = i;
    }
}
