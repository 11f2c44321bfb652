using RaftLog.Storage.Disks;

namespace RaftLog.Simulation;

/// <summary>The undo log for one file's unsynced writes. The caller must hold the lock.</summary>
internal sealed class PowerCutFile(string fullPath)
{
    private const int SectorBytes = 512;

    private readonly List<Change> _changes = [];
    private string _path = fullPath;

    /// <summary>The sequence number of the latest change.</summary>
    public long Mark { get; private set; }

    public void MoveTo(string path) => _path = path;

    public void BeforeWrite(IDiskFile file, long position, long count)
    {
        var length = file.Length;
        _changes.Add(
            new Change(
                ++Mark,
                position,
                count,
                OldBytes(file, position, Math.Min(count, length - position)),
                length,
                IsResize: false
            )
        );
    }

    public void BeforeResize(IDiskFile file, long newLength)
    {
        var length = file.Length;
        _changes.Add(
            new Change(++Mark, newLength, 0, OldBytes(file, newLength, length - newLength), length, IsResize: true)
        );
    }

    /// <summary>Drops the undo records up to <paramref name="mark"/>, which an fsync has made durable.</summary>
    public void Forget(long mark) => _changes.RemoveAll(c => c.Mark <= mark);

    /// <summary>Undoes all unsynced changes, or keeps a random subset if given a generator.</summary>
    public void LosePower(Random? keep)
    {
        if (_changes.Count == 0 || !File.Exists(_path))
            return;
        if (keep is not null && _changes.Exists(static c => c.IsResize))
        {
            // After a resize, sectors cannot be chosen independently, so keep all changes or none.
            if (keep.Next(2) == 0)
                return;
            keep = null;
        }

        using var file = new FileStream(
            _path,
            FileMode.Open,
            FileAccess.ReadWrite,
            FileShare.ReadWrite | FileShare.Delete
        );
        var synced = _changes[0].OldLength;
        var kept = keep is null
            ? null
            : Sectors().Where(_ => keep.Next(2) == 0).Select(s => (Sector: s, Bytes: ReadSector(file, s))).ToList();
        for (var i = _changes.Count - 1; i >= 0; i--)
        {
            var change = _changes[i];
            file.SetLength(Math.Max(change.OldLength, 0));
            file.Position = change.Position;
            file.Write(change.OldBytes);
        }

        if (kept is not null)
        {
            foreach (var (sector, bytes) in kept)
            {
                file.Position = sector * SectorBytes;
                file.Write(bytes);
            }
        }

        file.Flush(flushToDisk: false);
        _changes.Clear();
        if (kept is null && file.Length != synced)
            throw new InvalidOperationException($"{_path} could not be brought back to {synced} bytes.");
    }

    private SortedSet<long> Sectors()
    {
        var sectors = new SortedSet<long>();
        foreach (var change in _changes)
        {
            for (
                var sector = change.Position / SectorBytes;
                sector * SectorBytes < change.Position + change.Count;
                sector++
            )
                sectors.Add(sector);
        }

        return sectors;
    }

    private static byte[] ReadSector(FileStream file, long sector)
    {
        var bytes = new byte[SectorBytes];
        file.Position = sector * SectorBytes;
        return bytes[..file.ReadAtLeast(bytes, SectorBytes, throwOnEndOfStream: false)];
    }

    private static byte[] OldBytes(IDiskFile file, long position, long count)
    {
        if (count <= 0)
            return [];
        var bytes = new byte[count];
        return bytes[..file.Read(bytes, position)];
    }

    private sealed record Change(long Mark, long Position, long Count, byte[] OldBytes, long OldLength, bool IsResize);
}
