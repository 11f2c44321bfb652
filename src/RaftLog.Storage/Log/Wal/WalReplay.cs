using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>Copies the WAL's records into their segment files.</summary>
internal sealed class WalReplay(IDisk disk, WalFile wal, WalScan scan)
{
    /// <summary>Writes a segment's records and fsyncs the file.</summary>
    /// <remarks>
    /// Bytes that the file already shows are written too. After a failed fsync they may exist only in clean pages.
    /// </remarks>
    internal void Replay(string path)
    {
        if (!scan.Records.ContainsKey(path))
            return;
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        foreach (var record in RecordsOf(path, file))
        {
            // A corrupt frame may have held the revocation of an earlier record, which must not replace newer entries.
            var bytes = Read(record);
            if (
                !(record.Lsn < scan.CorruptionEnd)
                || ReadStored(file, record).Zip(bytes).All(static pair => pair.First == 0 || pair.First == pair.Second)
            )
                file.Write(bytes, record.Position);
        }

        FailedSync.Sync(disk, path, file);
    }

    /// <summary>True if replay would change the segment file.</summary>
    internal bool IsNeededBy(string path)
    {
        if (!disk.FileExists(path))
            return false;
        using var file = disk.Open(path, DiskOpenMode.Read);
        return RecordsOf(path, file).Any(record => !ReadStored(file, record).SequenceEqual(Read(record)));
    }

    private static byte[] ReadStored(IDiskFile file, WalRecord record)
    {
        var bytes = new byte[record.Length];
        return bytes[..BlockwiseRead.ReadOrThrow(file, bytes, record.Position)];
    }

    /// <summary>Leaves out the records of another segment of this name, which an operator has replaced.</summary>
    private IEnumerable<WalRecord> RecordsOf(string path, IDiskFile file)
    {
        var chainSeed = SegmentHeader.TryRead(file)?.ChainSeed;
        return scan.Records[path].Where(record => chainSeed is null || record.ChainSeed == chainSeed);
    }

    private byte[] Read(WalRecord record)
    {
        var bytes = new byte[record.Length];
        return wal.TryRead(bytes, record.Lsn)
            ? bytes
            : throw new DiskException(DiskFailure.Io, WriteAheadLog.Path, "the file ends within a frame");
    }
}
