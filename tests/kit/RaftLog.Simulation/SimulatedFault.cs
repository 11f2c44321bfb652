using RaftLog.Storage.Disks;

namespace RaftLog.Simulation;

/// <summary>The disk operations that support fault injection.</summary>
public enum DiskOperation
{
    Open,
    Read,
    Write,
    SetLength,
    SyncData,
    SyncDirectory,
    Rename,
    Delete,
    CreateDirectory,
}

/// <summary>A fault rule that makes one kind of operation fail on matching paths.</summary>
/// <param name="Operation">The kind of operation.</param>
/// <param name="PathContains">Only paths that contain this; empty for all.</param>
/// <param name="Skip">How many matching operations succeed first.</param>
/// <param name="Times">How many fail after that; <see cref="int.MaxValue"/> for all.</param>
public sealed record SimulatedFault(DiskOperation Operation, string PathContains = "", int Skip = 0, int Times = 1)
{
    /// <summary>The failure reported to the caller.</summary>
    public DiskFailure Failure { get; init; } = DiskFailure.Io;

    /// <summary>
    /// The probability that a matching operation fails. Only failures count towards <see cref="Times"/>.
    /// </summary>
    public double Probability { get; init; } = 1;

    /// <summary>If set, the rule ignores operations while this returns false.</summary>
    public Func<bool>? IsArmed { get; init; }

    /// <summary>For <see cref="DiskOperation.SyncData"/>: success is reported and nothing is made durable.</summary>
    public bool Lies { get; init; }
}

/// <summary>Counts injected faults. A run whose counters stay at zero has tested nothing.</summary>
public sealed class FaultCounters
{
    public int FailedOperations { get; set; }

    public int FailedReads { get; set; }

    public int FailedSyncs { get; set; }

    public int LyingSyncs { get; set; }

    public long BytesRead { get; set; }

    public int FullWrites { get; set; }

    public int FlippedBits { get; set; }

    public int ZeroedSectors { get; set; }

    public int UnreadableSectors { get; set; }

    public int Crashes { get; set; }

    public int LostSectors { get; set; }

    public int TornSectors { get; set; }

    public int LostNames { get; set; }

    internal FaultCounters Clone() => (FaultCounters)MemberwiseClone();
}

/// <summary>The kinds of simulated crash.</summary>
public enum CrashMode
{
    /// <summary>Only the process is killed, so all written data survives.</summary>
    KeepingAll,

    /// <summary>Power is cut and nothing unsynced had reached the disk.</summary>
    LosingAllUnsynced,

    /// <summary>Power is cut and a random part of what was unsynced had reached the disk.</summary>
    Random,
}
