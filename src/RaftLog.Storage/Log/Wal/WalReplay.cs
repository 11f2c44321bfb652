using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>Copies the WAL's records into their segment files.</summary>
internal sealed class WalReplay(IDisk disk, WalFile wal, WalScan scan)
{
    /// <summary>True if no record may replace different bytes in a segment.</summary>
    internal bool FillsZerosOnly { get; init; }

    /// <summary>Writes a segment's records and fsyncs the file. Returns false if any record was left out.</summary>
    /// <remarks>
    /// Bytes that the file already shows are written too. After a failed fsync they may exist only in clean pages.
    /// </remarks>
    internal bool Replay(string path)
    {
        if (!scan.Records.TryGetValue(path, out var records))
            return true;
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        var chainSeed = SegmentHeader.TryRead(file)?.ChainSeed;
        var written = 0;
        foreach (var record in RecordsOf(path, chainSeed))
        {
            // Without its header, the file may be another segment. A corrupt frame may have held the revocation of an
            // earlier record. In both cases, the record must not replace other entries.
            var bytes = Read(record);
            if (
                (FillsZerosOnly || chainSeed is null || record.Lsn < scan.CorruptionEnd)
                && ReadStored(file, record).Zip(bytes).Any(static pair => pair.First != 0 && pair.First != pair.Second)
            )
                continue;
            file.Write(bytes, record.Position);
            written++;
        }

        FailedSync.Sync(disk, path, file);
        return written == records.Count;
    }

    /// <summary>Copies each record of a log into a frame.</summary>
    internal List<WalFrame> ReadFrames(string folder)
    {
        List<WalFrame> frames = [];
        foreach (var (path, records) in scan.Records.Where(each => DiskPath.DirectoryOf(each.Key) == folder))
        {
            foreach (var record in records)
            {
                frames.Add(new WalFrame());
                frames[^1].AddCopy(path, record, Read(record));
            }
        }

        return frames;
    }

    /// <summary>True if replay would change the segment file.</summary>
    internal bool IsNeededBy(string path)
    {
        if (!disk.FileExists(path))
            return false;
        using var file = disk.Open(path, DiskOpenMode.Read);
        return RecordsOf(path, SegmentHeader.TryRead(file)?.ChainSeed)
            .Any(record => !ReadStored(file, record).SequenceEqual(Read(record)));
    }

    private static byte[] ReadStored(IDiskFile file, WalRecord record)
    {
        var bytes = new byte[record.Length];
        return bytes[..BlockwiseRead.ReadOrThrow(file, bytes, record.Position)];
    }

    /// <summary>Leaves out the records of another segment of this name, which an operator has replaced.</summary>
    private IEnumerable<WalRecord> RecordsOf(string path, uint? chainSeed) =>
        scan.Records[path].Where(record => chainSeed is null || record.ChainSeed == chainSeed);

    private byte[] Read(WalRecord record)
    {
        var bytes = new byte[record.Length];
        return wal.TryRead(bytes, record.Lsn)
            ? bytes
            : throw new DiskException(DiskFailure.Io, WriteAheadLog.Path, "the file ends within a frame");
    }
}
