using System.Buffers.Binary;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tests.Replicas.Repair;

/// <summary>Corrupts entries in segment files, and finds corruption there.</summary>
internal static class Corruption
{
    private const int SegmentHeaderBytes = 128;

    /// <summary>The file, position and length of the batch that starts at an offset.</summary>
    internal static (string Path, long Position, int Length) Locate(SimulatedDisk disk, string folder, long offset)
    {
        foreach (
            var path in disk.ListFiles(folder)
                .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
                .Select(name => $"{folder}/{name}")
        )
        {
            var bytes = ReadAll(disk, path);
            for (
                var position = SegmentHeaderBytes;
                position + PartitionLog.EntryHeaderBytes <= bytes.Length && bytes[position + 8] != 0;

            )
            {
                var length =
                    PartitionLog.EntryHeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(position + 12));
                if (
                    bytes[position + 9] == (byte)EntryKind.Data
                    && BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(position + 24)) == offset
                )
                    return (path, position, length);
                position += length;
            }
        }

        throw new InvalidOperationException($"No batch starts at offset {offset}.");
    }

    /// <summary>Flips a bit in the last record of the batch that starts at an offset.</summary>
    internal static void FlipBatch(SimulatedDisk disk, string folder, long offset)
    {
        var (path, position, length) = Locate(disk, folder, offset);
        disk.FlipBit(path, position + length - 2, bit: 3);
    }

    internal static byte[] ReadAll(SimulatedDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes;
    }

    /// <summary>Reports the corruption in a node's files, as a read of the whole log would.</summary>
    internal static void Scrub(TestNode node)
    {
        var replica = node.Partition().Replica;
        foreach (var corruption in Find(replica.Store))
            replica.Log.ReportCorruption(corruption);
    }

    /// <summary>The corrupt ranges in a log's files, whatever its cache holds.</summary>
    internal static List<LogCorruption> Find(PartitionLog log)
    {
        var found = new List<LogCorruption>();
        log.Repairer.FindCorruption(log.FirstIndex, log.LastIndex + 1, long.MaxValue, found);
        return found;
    }
}
