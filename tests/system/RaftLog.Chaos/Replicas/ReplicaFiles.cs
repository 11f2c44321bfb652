using System.Buffers.Binary;
using System.Security.Cryptography;
using RaftLog.Records;

namespace RaftLog.Chaos.Replicas;

/// <summary>
/// Parses a replica's segments according to docs/internals/log-format.md. It uses no broker code, so it also verifies
/// that document. It is read-only, so it works while the broker is running.
/// </summary>
internal static class ReplicaFiles
{
    private const int SegmentHeaderBytes = 128;
    private const int EntryHeaderBytes = 64;
    private const byte NoOp = 2;
    private const byte Gap = 5;
    private static readonly byte[] Magic = "RLSEGMNT"u8.ToArray();

    /// <summary>All entries of the replica in a folder, in order.</summary>
    /// <exception cref="InvalidDataException">Data that should have been flushed does not match the format.</exception>
    internal static List<ReplicaEntry> Read(string folder)
    {
        var entries = new List<ReplicaEntry>();
        if (Directory.GetFiles(folder, "*.swap") is [var swap, ..])
            throw new InvalidDataException($"{swap}: a compaction is under way; the broker finishes it.");
        var segments = Directory.GetFiles(folder, "*.log").Order(StringComparer.Ordinal).ToList();
        for (var i = 0; i < segments.Count; i++)
            ReadSegment(segments[i], i == segments.Count - 1, entries);
        return entries;
    }

    private static void ReadSegment(string path, bool isLast, List<ReplicaEntry> entries)
    {
        using var file = new FileStream(
            path,
            FileMode.Open,
            FileAccess.Read,
            FileShare.ReadWrite | FileShare.Delete,
            1 << 20
        );
        var header = new byte[SegmentHeaderBytes];
        if (file.ReadAtLeast(header, SegmentHeaderBytes, throwOnEndOfStream: false) < SegmentHeaderBytes)
        {
            if (isLast)
                return;
            throw new InvalidDataException($"{path}: the header is cut off.");
        }

        if (
            !header.AsSpan(0, 8).SequenceEqual(Magic)
            || Crc32C.Compute(header.AsSpan(12)) != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(8))
        )
        {
            throw new InvalidDataException($"{path}: the segment header is not one.");
        }

        var chain = BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(56));
        var next = BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(40));
        while (TryReadEntry(file, ref chain, ref next, entries)) { }

        if (!isLast && file.Position != file.Length)
            throw new InvalidDataException(
                $"{path}: no entry with index {next} at {file.Position}, and more segments follow."
            );
    }

    private static bool TryReadEntry(FileStream file, ref uint chain, ref long next, List<ReplicaEntry> entries)
    {
        var start = file.Position;
        var header = new byte[EntryHeaderBytes];
        if (file.ReadAtLeast(header, EntryHeaderBytes, throwOnEndOfStream: false) < EntryHeaderBytes)
            return Stop(file, start);
        var crc = Crc32C.Append(chain, header.AsSpan(4));
        if (crc != BinaryPrimitives.ReadUInt32LittleEndian(header))
            return Stop(file, start);
        var payload = new byte[BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(12))];
        if (file.ReadAtLeast(payload, payload.Length, throwOnEndOfStream: false) < payload.Length)
            return Stop(file, start);

        var index = BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(16));
        if (index != next)
            throw new InvalidDataException($"{file.Name}: index {index} at {start}, and {next} should be there.");
        next = index + BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(56));
        chain = crc;
        var (term, baseOffset) = (
            BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(60)),
            BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(24))
        );
        if (header[9] is NoOp or Gap)
            AddEmpty(entries, next - 1, term, baseOffset + BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(48)));
        else
            entries.Add(new ReplicaEntry(index, term, header[9], baseOffset, Fingerprint(header, payload)));
        return true;
    }

    /// <summary>
    /// Merges consecutive gaps and no-ops within a term into one entry at the last index. Gap boundaries, and which
    /// no-ops they absorb, depend on each replica's segment boundaries.
    /// </summary>
    private static void AddEmpty(List<ReplicaEntry> entries, long lastIndex, int term, long endOffset)
    {
        if (entries is [.., { Kind: Gap } last] && last.Term == term)
            entries.RemoveAt(entries.Count - 1);
        entries.Add(new ReplicaEntry(lastIndex, term, Gap, endOffset, Fingerprint: endOffset));
    }

    private static bool Stop(FileStream file, long position)
    {
        file.Position = position;
        return false;
    }

    /// <summary>
    /// Hashes the parts that match on every replica: the payload and the header, excluding the header's CRC, check
    /// field and flushed index.
    /// </summary>
    private static long Fingerprint(byte[] header, byte[] payload)
    {
        header.AsSpan(0, 4).Clear();
        header.AsSpan(10, 2).Clear();
        header.AsSpan(40, 8).Clear();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(header);
        hash.AppendData(payload);
        return BinaryPrimitives.ReadInt64LittleEndian(hash.GetHashAndReset());
    }
}
