using System.Security.Cryptography;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Wal;

/// <summary>The settings of a <see cref="WriteAheadLog"/>.</summary>
public sealed record WalOptions
{
    /// <summary>The capacity. With 0, an existing WAL is replayed and deleted.</summary>
    public required long Bytes { get; init; }

    /// <summary>A log with more pending bytes than this fsyncs its own file instead of writing them twice.</summary>
    public int AppendBytesMax { get; init; } = 64 << 10;

    /// <summary>
    /// The number of small appends before the file is created. A broker with few writes never pays for it.
    /// </summary>
    public int AppendsBeforeCreation { get; init; }

    /// <summary>The maximum number of threads that fsync segment files for a checkpoint or a replay.</summary>
    public int SyncThreads { get; init; } = 1;

    /// <summary>The maximum number of threads that share the work of a commit with many logs.</summary>
    public int CommitThreads { get; init; } = 1;

    /// <summary>Receives write errors, after which the logs fsync their own files. Must not block.</summary>
    public Action<DiskException>? OnFailure { get; init; }

    /// <summary>Receives the errors of a replay or checkpoint, which is retried later. Must not block.</summary>
    public Action<DiskException>? OnCheckpointFailure { get; init; }

    /// <summary>
    /// Called at startup if the WAL is intact except for its end, which is either a torn write or corrupt. In the
    /// second case, acknowledged entries may be lost.
    /// </summary>
    public Action? OnInvalidEnd { get; init; }

    /// <summary>Receives the path of a quarantined file whose records will not be replayed. Must not block.</summary>
    public Action<string>? OnQuarantined { get; init; }

    /// <summary>
    /// Receives a replica's folder that lacks a segment, and the path of the file that keeps its records until the
    /// folder is restored. Must not block.
    /// </summary>
    public Action<string, string>? OnRecordsOrphaned { get; init; }

    /// <summary>Generates the salt of a new file.</summary>
    public Func<uint> NewSalt { get; init; } =
        static () => (uint)RandomNumberGenerator.GetInt32(int.MinValue, int.MaxValue);
}
