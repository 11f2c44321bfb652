using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>Opens and corrupts the write-ahead logs of simulated nodes.</summary>
internal static class SimulatedWal
{
    /// <summary>Returns null in a run without a WAL.</summary>
    internal static WriteAheadLog? Open(
        World world,
        Swarm swarm,
        DataDirectory directory,
        StateJournal journal,
        NodeWorkers workers,
        Action onInvalidEnd
    )
    {
        if (swarm.WalBytes == 0)
            return null;
        var options = new WalOptions
        {
            Bytes = swarm.WalBytes,
            AppendBytesMax = swarm.WalBytes / 3,
            NewSalt = () => (uint)world.Random.NextUInt64(),
            OnFailure = _ => world.Statistics.Sometimes("WAL I/O failed"),
            OnInvalidEnd = () =>
            {
                world.Statistics.Sometimes("WAL end invalid");
                onInvalidEnd();
            },
            OnCheckpointFailure = _ => world.Statistics.Sometimes("WAL I/O failed"),
        };
        var wal = new WriteAheadLog(directory, journal, workers, options);
        wal.Recover();
        if (wal.WasCorrupt)
            world.Statistics.Sometimes("WAL corrupt");
        wal.IsEnabled = true;
        wal.Maintain();
        return wal;
    }

    /// <summary>
    /// Flips a bit in a frame that recovery needs. Returns false if there is none before the last frame.
    /// </summary>
    internal static bool TryCorrupt(SimulatedDisk disk, DeterministicRandom random)
    {
        var durable = disk.Clone();
        durable.Crash(CrashMode.LosingAllUnsynced);
        using var file = WalFile.TryOpen(durable, DiskOpenMode.Read);

        // A segment has one record per frame at most, so only its last record can be in the last frame.
        if (
            file is null
            || new WalScan(file, knownEnd: null).Records.Values.MaxBy(static each => each.Count)
                is not { Count: > 1 } records
        )
            return false;
        var lsn = file.Header.Start + random.Next((int)(records[^2].Lsn - file.Header.Start));
        disk.FlipBit(WriteAheadLog.Path, WalFile.RingPosition + (lsn % file.Header.Capacity), random.Next(8));
        return true;
    }
}
