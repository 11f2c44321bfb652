using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Storage.Inspection;

/// <summary>Checks the write-ahead log, and finds the segments that are incomplete until it is replayed.</summary>
internal sealed class WalInspection
{
    // For each incomplete segment, the position from which replay rewrites it.
    private readonly Dictionary<string, long> _replayedFrom = new(StringComparer.Ordinal);

    internal WalInspection(IDisk disk)
    {
        try
        {
            if (WalFile.IsExpected(disk))
                Inspect(disk);
        }
        catch (DiskException exception)
        {
            Findings.Add(new Finding(WriteAheadLog.Path, null, exception.Message));
        }
    }

    internal List<Finding> Findings { get; } = [];

    /// <summary>Replaces the findings in the part of a log that replay restores.</summary>
    internal LogSummary Explain(LogSummary log)
    {
        foreach (var (path, from) in _replayedFrom.Where(each => DiskPath.DirectoryOf(each.Key) == log.Folder))
        {
            var others = log.Findings.Where(finding =>
                (finding.Path != path && finding.Path != log.Folder) || finding.Position < from
            );
            var problem =
                "some entries are only in the write-ahead log; start the broker to restore them, and verify again";
            log = log with { Findings = [.. others, new Finding(path, from, problem, IsCorruption: false)] };
        }

        return log;
    }

    private void Inspect(IDisk disk)
    {
        using var file = WalFile.TryOpen(disk, DiskOpenMode.Read);
        if (file is null)
        {
            Findings.Add(new Finding(WriteAheadLog.Path, null, "the file is missing, or its header is corrupt"));
            return;
        }

        var scan = new WalScan(file, knownEnd: null);
        if (scan.CorruptionEnd is not null)
            Findings.Add(new Finding(WriteAheadLog.Path, null, "a frame that had been fsynced is corrupt"));
        else if (!scan.HasValidEnd())
            Findings.Add(
                new Finding(WriteAheadLog.Path, null, "the last frame is torn or corrupt", IsCorruption: false)
            );
        var replay = new WalReplay(disk, file, scan);
        foreach (var (path, records) in scan.Records.Where(each => replay.IsNeededBy(each.Key)))
            _replayedFrom[path] = records[0].Position;
    }
}
