using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>The timers of retention that continue after a restart. The file exists only while one is running.</summary>
/// <param name="SavedAtMs">The wall clock when the timers were read, in ms since the Unix epoch.</param>
/// <param name="UncheckedUptime">The uptime of the latest runs, none of which has reached a retention check.</param>
/// <param name="ClockJump">The forward clock jump for which retention is paused; zero if none.</param>
/// <param name="SteadyUptime">The uptime for which the clock has run steadily since that jump.</param>
public readonly record struct RetentionTimers(
    long SavedAtMs,
    TimeSpan UncheckedUptime,
    TimeSpan ClockJump,
    TimeSpan SteadyUptime
)
{
    private const string Path = "retention.state";
    private const int Length = 36;

    /// <summary>True if there is anything to continue.</summary>
    public bool IsRunning => UncheckedUptime > TimeSpan.Zero || ClockJump > TimeSpan.Zero;

    /// <summary>Reads the file. Returns the default value if it is missing, unreadable or corrupt. Blocks.</summary>
    public static RetentionTimers Load(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        if (!HintFile.TryRead(disk, Path, Length, out var bytes) || bytes.Length != Length)
            return default;
        return new RetentionTimers(
            BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]),
            new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(bytes[12..])),
            new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(bytes[20..])),
            new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(bytes[28..]))
        );
    }

    /// <summary>Durably writes the file, or deletes it if no timer is running. Blocks.</summary>
    /// <returns>False after a disk error. The same fault also fails log writes, which report it.</returns>
    public bool TrySave(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        Span<byte> bytes = stackalloc byte[Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes[4..], SavedAtMs);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[12..], UncheckedUptime.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[20..], ClockJump.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[28..], SteadyUptime.Ticks);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes[4..]));
        try
        {
            if (IsRunning)
                AtomicFile.Write(disk, Path, bytes);
            else
                AtomicFile.Delete(disk, Path);
            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }
}
