namespace RaftLog.Storage.Log.Wal;

/// <summary>The segments that may have records in the WAL, by their log's folder. Thread-safe; never blocks.</summary>
internal sealed class WalSegmentList
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<WalSegment>> _byFolder = new(StringComparer.Ordinal);
    private long _revocationBytes;

    /// <summary>The space that the WAL keeps free so that every segment can be revoked.</summary>
    internal long RevocationBytes => Volatile.Read(ref _revocationBytes);

    internal List<WalSegment> ToList()
    {
        lock (_gate)
            return [.. _byFolder.Values.SelectMany(static each => each)];
    }

    internal List<WalSegment> InFolder(string folder)
    {
        lock (_gate)
            return [.. _byFolder.GetValueOrDefault(folder) ?? []];
    }

    /// <summary>Records that the segment has unsynced records before the LSN <paramref name="end"/>.</summary>
    internal void Track(WalSegment segment, long end)
    {
        (segment.EndLsn, segment.IsSynced) = (end, false);
        if (segment.IsTracked)
            return;
        lock (_gate)
        {
            if (!_byFolder.TryGetValue(segment.Directory, out var segments))
                _byFolder.Add(segment.Directory, segments = []);
            segments.Add(segment);
            segment.IsTracked = true;
            _revocationBytes += segment.RevocationBytes;
        }
    }

    internal void Untrack(IEnumerable<WalSegment> untracked)
    {
        lock (_gate)
        {
            foreach (var segment in untracked.Where(static segment => segment.IsTracked))
            {
                var segments = _byFolder[segment.Directory];
                segments.Remove(segment);
                if (segments.Count == 0)
                    _byFolder.Remove(segment.Directory);
                segment.IsTracked = false;
                _revocationBytes -= segment.RevocationBytes;
            }
        }
    }
}
