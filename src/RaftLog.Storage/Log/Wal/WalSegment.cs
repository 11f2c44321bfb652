using System.Text;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Wal;

/// <summary>A segment file that may have records in the WAL.</summary>
/// <param name="path">The file's path in the data directory.</param>
/// <param name="chainSeed">The segment's chain seed.</param>
/// <param name="sync">Makes the open log fsync the file; null for a segment that recovery found in the WAL.</param>
internal sealed class WalSegment(string path, uint chainSeed, Func<bool>? sync)
{
    private volatile bool _isSynced;

    internal string Path => path;

    internal string Directory { get; } = DiskPath.DirectoryOf(path);

    internal byte[] PathBytes { get; } = Encoding.UTF8.GetBytes(path);

    internal uint ChainSeed => chainSeed;

    internal int RecordOverhead => WalFrame.RecordHeaderBytes + PathBytes.Length;

    /// <summary>The size of the frame that revokes this segment's records.</summary>
    internal int RevocationBytes => WalFrame.HeaderBytes + RecordOverhead;

    /// <summary>The log sequence number after the segment's last record. Guarded by the WAL's lock.</summary>
    internal long EndLsn { get; set; }

    /// <summary>True while the WAL lists the segment under its directory. Guarded by the WAL's lock.</summary>
    internal bool IsTracked { get; set; }

    /// <summary>True once the revocation is in the WAL. Guarded by the WAL's lock.</summary>
    internal bool IsRevoked { get; set; }

    /// <summary>True if the file itself durably holds all of its WAL records.</summary>
    internal bool IsSynced
    {
        get => _isSynced;
        set => _isSynced = value;
    }

    /// <summary>
    /// Makes the current records durable in the file. Returns false if the log is closed or has failed.
    /// </summary>
    internal bool TrySync() => IsSynced || sync?.Invoke() == true;
}
