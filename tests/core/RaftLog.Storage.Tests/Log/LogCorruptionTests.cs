using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Log recovery truncates a torn tail, rejects corruption, and never serves wrong data.</summary>
public class LogCorruptionTests
{
    private const string FirstSegment = LogHarness.Directory + "/00000000000000000001.log";

    [Fact]
    public void Every_single_bit_flip_is_noticed_and_nothing_different_is_served()
    {
        var (image, contents, flushes) = SmallSegment();
        var torn = 0;
        for (var bit = 0; bit < image.Length * 8; bit++)
        {
            image[bit / 8] ^= (byte)(1 << (bit % 8));
            var opened = Open(image);
            image[bit / 8] ^= (byte)(1 << (bit % 8));

            Assert.NotEqual(RecoveryOutcome.Clean, opened.Recovered.Outcome);
            if (opened.Recovered.Outcome == RecoveryOutcome.Corrupt)
            {
                Assert.Throws<LogCorruptException>(() => opened.Contents());
                continue;
            }

            // Only the last flush has no later entry to prove that it was synced.
            torn++;
            var kept = opened.Contents();
            Assert.Equal(contents.Take(kept.Count), kept);
            Assert.True(kept.Count >= flushes[^2]);
        }

        Assert.InRange(torn, 1, image.Length * 8 / 3);
    }

    [Fact]
    public void Every_single_bit_flip_is_corruption_when_the_log_was_closed_with_those_bytes()
    {
        var (image, promise) = ClosedSegment();
        for (var bit = 0; bit < image.Length * 8; bit++)
        {
            image[bit / 8] ^= (byte)(1 << (bit % 8));
            var opened = Open(image, promise);
            image[bit / 8] ^= (byte)(1 << (bit % 8));

            Assert.Equal(RecoveryOutcome.Corrupt, opened.Recovered.Outcome);
        }

        Assert.Equal(RecoveryOutcome.Clean, Open(image, promise).Recovered.Outcome);
    }

    [Fact]
    public void Tail_torn_at_any_byte_is_cut_back_to_the_last_whole_entry()
    {
        var (image, contents, _) = SmallSegment();
        for (var length = SegmentHeader.Length; length < image.Length; length++)
        {
            var opened = Open(image[..length]);

            Assert.NotEqual(RecoveryOutcome.Corrupt, opened.Recovered.Outcome);
            var kept = opened.Contents();
            Assert.Equal(contents.Take(kept.Count), kept);
            Assert.Equal(opened.Recovered.Outcome == RecoveryOutcome.TornTail, opened.Recovered.BytesTruncated > 0);
            opened.AppendData(2);
            opened.Flush();
            Assert.Equal(kept.Count + 1, opened.Contents().Count);
        }
    }

    [Fact]
    public void Tail_torn_at_any_byte_is_corruption_when_the_log_was_closed_with_it()
    {
        var (image, promise) = ClosedSegment();

        for (var length = 0; length < image.Length; length++)
            Assert.Equal(RecoveryOutcome.Corrupt, Open(image[..length], promise).Recovered.Outcome);
    }

    // An index row is verified only by the entry it points to. A position at the very end has no such entry.
    [Theory]
    [InlineData(-1L)]
    [InlineData(long.MinValue)]
    [InlineData(0L)]
    [InlineData(long.MaxValue)]
    [InlineData(null)]
    public void Index_row_that_points_outside_of_the_entries_hides_none(long? position)
    {
        const int rowsAt = 96;
        const int rowBytes = 28;
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        for (var i = 0; i < 12; i++)
            log.AppendData(1, valueBytes: 200, fill: (byte)i);
        log.Roll(1);
        log.AppendData(1);
        log.Flush();
        var contents = log.Contents();
        log.Log.Close();
        var indexPath = FirstSegment.Replace(".log", ".index", StringComparison.Ordinal);
        var index = ReadFile(disk, indexPath);
        var end = position ?? ReadFile(disk, FirstSegment).Length;
        for (var row = rowsAt; row + rowBytes < index.Length - rowBytes; row += rowBytes)
            BinaryPrimitives.WriteInt64LittleEndian(index.AsSpan(row + 16), end);
        using (var file = disk.Open(indexPath, DiskOpenMode.ReadWrite))
            file.Write(index, 0);

        var opened = new LogHarness(disk);
        var served = new List<string>();
        opened.Log.Replay(new LogIndex(10), (in LogEntry entry, ReadOnlySpan<byte> payload) =>
            served.Add(LogHarness.Describe(entry, payload))
        );

        Assert.Equal(contents.Skip(9), served);
    }

    // Checksums detect bit rot, but not invalid content that a bug or a manual edit wrote with a valid checksum.
    [Theory]
    [InlineData(24, -1L)] // covered bytes
    [InlineData(32, -7L)] // last index
    [InlineData(40, -1L)] // end offset
    [InlineData(96 + 16, -1L)] // a row's position
    [InlineData(96, long.MaxValue)] // a row's index
    public void An_invalid_index_file_with_a_valid_checksum_is_not_trusted(int at, long value)
    {
        var (disk, indexPath, contents) = ClosedLogOfTwoTerms();
        Forge(disk, indexPath, index => BinaryPrimitives.WriteInt64LittleEndian(index.AsSpan(at), value));

        var opened = new LogHarness(disk);

        Assert.Equal(RecoveryOutcome.Clean, opened.Recovered.Outcome);
        Assert.Equal(contents, opened.Contents());
    }

    [Fact]
    public void An_index_file_with_decreasing_terms_is_corruption_and_not_a_broken_invariant()
    {
        var (disk, indexPath, _) = ClosedLogOfTwoTerms();
        Forge(disk, indexPath, static index =>
        {
            var epochs = 96 + (28 * BinaryPrimitives.ReadInt32LittleEndian(index.AsSpan(76)));
            Assert.Equal(6, BinaryPrimitives.ReadInt32LittleEndian(index.AsSpan(epochs)));
            BinaryPrimitives.WriteInt32LittleEndian(index.AsSpan(epochs), 1);
        });

        Assert.Equal(RecoveryOutcome.Corrupt, new LogHarness(disk).Recovered.Outcome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Hole_with_sound_entries_behind_is_a_torn_tail_unless_they_say_it_was_flushed(bool flushedBetween)
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        log.AppendData(1, valueBytes: 2000, fill: 1);
        log.Flush();
        log.AppendData(1, valueBytes: 2000, fill: 1);
        if (flushedBetween)
            log.Flush();
        log.AppendData(1, valueBytes: 2000, fill: 1);
        log.Flush();
        var image = ReadEntries(disk, log);

        image.AsSpan(128 + 2125 + 600, 512).Clear();
        var opened = Open(image);

        Assert.Equal(flushedBetween ? RecoveryOutcome.Corrupt : RecoveryOutcome.TornTail, opened.Recovered.Outcome);
        if (!flushedBetween)
        {
            Assert.Equal(1, opened.Log.LastIndex.Value);
            return;
        }

        Assert.Equal(
            (CorruptionKind.BadEntry, 2),
            (opened.Recovered.Corruption!.Kind, opened.Recovered.Corruption.Index.Value)
        );
        Assert.Equal(128 + 2125, opened.Recovered.Corruption.Position);
    }

    [Fact]
    public void Hole_over_the_headers_is_distinguished_as_well()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        for (var i = 0; i < 4; i++)
        {
            log.AppendData(1, valueBytes: 300, fill: 1);
            log.Flush();
        }

        var image = ReadEntries(disk, log);
        image.AsSpan(128 + 425 - 10, 100).Clear();

        Assert.Equal(RecoveryOutcome.Corrupt, Open(image).Recovered.Outcome);
    }

    [Fact]
    public void Record_that_looks_like_a_later_entry_of_another_log_proves_nothing()
    {
        // The payload of a torn entry may hold anything, such as a copy of a segment of another partition.
        var otherDisk = new MemoryDisk();
        var other = new LogHarness(otherDisk, new LogOptions(), group: new RaftGroupId(Guid.NewGuid(), 0));
        for (var i = 0; i < 8; i++)
        {
            other.AppendNoOp(1);
            other.Flush();
        }

        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        log.AppendData(1);
        log.Flush();
        log.AppendCommand(1, ReadFile(otherDisk, FirstSegment));
        log.Flush();
        var image = ReadEntries(disk, log);
        image[128 + 145 + 3] ^= 1;

        Assert.Equal(RecoveryOutcome.TornTail, Open(image).Recovered.Outcome);
    }

    [Fact]
    public void Record_that_looks_like_a_later_entry_of_this_log_proves_nothing()
    {
        // Forging an entry requires only the topic id and the format.
        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        var later = log.AppendNoOp(1) with
        {
            Index = new LogIndex(1000),
            BaseOffset = new Offset(1000),
            Term = new Term(9),
        };
        log.Flush();
        var seed = SegmentHeader.TryRead(ReadEntries(disk, log), LogHarness.Group, out _, out _)!.ChainSeed;
        var forged = new byte[EntryHeader.Length + 9];
        EntryHeader.Write(forged, later, new LogIndex(999), chain: 0, seed);
        log.AppendCommand(1, forged);
        log.Flush();
        var image = ReadEntries(disk, log);
        Assert.Equal(RecoveryOutcome.TornTail, Open(image[..^1]).Recovered.Outcome);
        image[^1] ^= 1;

        Assert.Equal(RecoveryOutcome.TornTail, Open(image).Recovered.Outcome);
    }

    [Fact]
    public void Stale_bytes_behind_the_end_do_not_come_back()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        for (var i = 0; i < 6; i++)
            log.AppendData(1, valueBytes: 100, fill: 1);
        log.Flush();
        var before = ReadEntries(disk, log);
        log.Log.TruncateFrom(new LogIndex(3));
        log.AppendData(2, valueBytes: 100, fill: 2);
        log.Flush();
        var contents = log.Contents();
        var after = ReadEntries(disk, log);

        // As if the file had been reused in place: the old entries 4 to 6 fit the new end to the byte.
        after.CopyTo(before, 0);
        var opened = Open(before);

        Assert.Equal(RecoveryOutcome.TornTail, opened.Recovered.Outcome);
        Assert.Equal(contents, opened.Contents());
    }

    [Fact]
    public void Preallocated_space_is_not_a_torn_tail()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        log.AppendData(1);
        log.Flush();
        var contents = log.Contents();
        var entries = ReadEntries(disk, log);
        Assert.True(ReadFile(disk, FirstSegment).Length > entries.Length);

        var opened = new LogHarness(disk);

        Assert.Equal((RecoveryOutcome.Clean, 0), (opened.Recovered.Outcome, opened.Recovered.BytesTruncated));
        Assert.Equal(contents, opened.Contents());
        Assert.Equal(entries, ReadFile(disk, FirstSegment));
    }

    [Fact]
    public void Sealed_segments_and_closed_logs_end_with_their_last_entry()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        log.AppendData(1);
        log.Flush();
        var entries = ReadEntries(disk, log);
        log.Roll(1);
        log.AppendData(1);
        log.Flush();
        Assert.Equal(entries, ReadFile(disk, FirstSegment));

        var last = $"{LogHarness.Directory}/{log.Log.SegmentBoundaries[^1].FirstIndex.Value:D20}.log";
        var end = log.Log.Synced!.Value.Position;
        log.Log.Close();

        Assert.Equal(end, ReadFile(disk, last).Length);
    }

    [Fact]
    public void Segment_of_another_group_is_refused()
    {
        var (image, _, _) = SmallSegment();

        var opened = Open(image, group: LogHarness.Group with { Partition = 8 });

        Assert.Equal(
            (RecoveryOutcome.Corrupt, CorruptionKind.ForeignGroup),
            (opened.Recovered.Outcome, opened.Recovered.Corruption!.Kind)
        );
    }

    [Fact]
    public void Lost_or_shortened_sealed_segment_is_corruption()
    {
        foreach (
            var change in new Action<MemoryDisk, string>[]
            {
                static (disk, path) => disk.DeleteFile(path),
                static (disk, path) =>
                {
                    using var file = disk.Open(path, DiskOpenMode.ReadWrite);
                    file.SetLength(file.Length - 1);
                },
            }
        )
        {
            for (var position = 0; position < 2; position++)
            {
                var disk = new MemoryDisk();
                var log = new LogHarness(disk);
                PartitionLogTests.FillSegments(log, 50);
                log.Flush();
                var boundary = log.Log.SegmentBoundaries[position + 1];

                change(disk, $"{LogHarness.Directory}/{boundary.FirstIndex.Value:D20}.log");

                Assert.Equal(RecoveryOutcome.Corrupt, new LogHarness(disk).Recovered.Outcome);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Later_segments_are_kept_if_the_first_is_lost_and_no_intact_snapshot_follows(bool hasBadSnapshot)
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        for (var i = 0; i < 4; i++)
        {
            log.AppendData(1, fill: (byte)i);
            if (i == 2 && hasBadSnapshot)
                log.Roll(1);
            else if (i < 3)
                log.Log.RollWithoutSnapshot(1);
        }

        log.Flush();
        log.Log.Close();
        if (hasBadSnapshot)
            Overwrite(disk, $"{LogHarness.Directory}/{4:D20}.snapshot", 20, 0xEE);
        disk.DeleteFile(FirstSegment);
        var files = disk.ListFiles(LogHarness.Directory);
        Assert.Equal(3, files.Count(static name => name.EndsWith(".log", StringComparison.Ordinal)));

        var opened = new LogHarness(disk);

        Assert.Equal(
            (RecoveryOutcome.Corrupt, CorruptionKind.BadSnapshot),
            (opened.Recovered.Outcome, opened.Recovered.Corruption!.Kind)
        );
        Assert.Equal(files, disk.ListFiles(LogHarness.Directory));
    }

    /// <summary>
    /// Checkpoints are rewritten every 30 seconds. A trim in between may delete all entries that the last checkpoint
    /// covers.
    /// </summary>
    [Fact]
    public void Checkpoint_of_entries_that_were_trimmed_since_accuses_nobody()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 50);
        log.Flush();
        var checkpoint = log.Log.TakeCheckpoint();
        for (var i = 0; i < 50; i++)
            log.AppendData(30);
        log.Roll();
        log.AppendData(31);
        log.Flush();
        Assert.True(log.Log.TrimTo(log.Log.SegmentBoundaries[^1].FirstIndex));
        log.Flush();
        Assert.True(log.Log.FirstIndex - 1 > checkpoint!.Value.SyncedIndex);

        var killed = new LogHarness(disk, checkpoint: checkpoint);

        Assert.Equal(RecoveryOutcome.Clean, killed.Recovered.Outcome);
        Assert.Equal(log.Log.LastIndex, killed.Log.LastIndex);
    }

    [Fact]
    public void Folder_without_any_segment_is_refused_when_there_were_some()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 50);
        var checkpoint = log.Log.Close();
        foreach (
            var name in disk.ListFiles(LogHarness.Directory)
                .Where(name => name.EndsWith(".log", StringComparison.Ordinal))
        )
            disk.DeleteFile($"{LogHarness.Directory}/{name}");

        Assert.Equal(CorruptionKind.Missing, new LogHarness(disk).Recovered.Corruption?.Kind);
        disk.DeleteDirectory(LogHarness.Directory);
        Assert.Equal(CorruptionKind.Missing, new LogHarness(disk, checkpoint: checkpoint).Recovered.Corruption?.Kind);
        Assert.Equal(RecoveryOutcome.Clean, new LogHarness(disk).Recovered.Outcome);
    }

    [Fact]
    public void Bit_flip_in_a_sealed_segment_is_never_served()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 40);
        log.Flush();
        var contents = log.Contents();
        log.Log.Close();
        var path = FirstSegment;
        var image = ReadFile(disk, path);
        var rejected = 0;
        for (var position = SegmentHeader.Length; position < image.Length; position++)
        {
            Overwrite(disk, path, position, (byte)(image[position] ^ 0x10));
            var opened = new LogHarness(disk);
            var served = new List<string>();
            try
            {
                opened.Log.Replay(new LogIndex(1), (in LogEntry entry, ReadOnlySpan<byte> payload) =>
                    served.Add(LogHarness.Describe(entry, payload))
                );
            }
            catch (LogCorruptException exception)
            {
                rejected++;
                Assert.Equal(path, exception.Corruption.Path);
            }

            Assert.Equal(contents.Take(served.Count), served);
            Overwrite(disk, path, position, image[position]);
        }

        Assert.Equal(image.Length - SegmentHeader.Length, rejected);
    }

    // An index file skips the scan, and therefore the CRC chain check that verifies a header.
    [Fact]
    public void Configuration_entry_with_any_bit_flipped_is_never_trusted()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        log.AppendConfiguration(1, 1, 2, 3);
        log.AppendData(1);
        log.Flush();
        log.Log.Close();
        var entry = ReadFile(disk, FirstSegment).AsSpan(SegmentHeader.Length, EntryHeader.Length + 3).ToArray();
        for (var bit = sizeof(uint) * 8; bit < entry.Length * 8; bit++)
        {
            var position = SegmentHeader.Length + (bit / 8);
            Overwrite(disk, FirstSegment, position, (byte)(entry[bit / 8] ^ (1 << (bit % 8))));

            Assert.Equal(RecoveryOutcome.Corrupt, new LogHarness(disk).Recovered.Outcome);
            Overwrite(disk, FirstSegment, position, entry[bit / 8]);
        }

        Assert.Equal(new LogIndex(1), Assert.Single(new LogHarness(disk).Recovered.Configurations).Index);
    }

    [Fact]
    public void Unknown_kind_stops_the_replica_and_is_not_skipped()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk, new LogOptions());
        log.AppendCommand(1, 1, 2, 3);
        log.Flush();
        var image = ReadEntries(disk, log);
        var header = image.AsSpan(SegmentHeader.Length);
        header[9] = 99;
        var seed = SegmentHeader.TryRead(image, LogHarness.Group, out _, out _)!.ChainSeed;
        BitConverter.TryWriteBytes(header, Records.Crc32C.Append(seed, header[4..EntryHeader.Length]));

        Assert.Equal(CorruptionKind.UnsupportedFormat, Open(image).Recovered.Corruption?.Kind);
    }

    [Fact]
    public void Corrupt_log_can_be_refilled_behind_a_snapshot()
    {
        var (image, _, _) = SmallSegment();
        image[200] ^= 1;
        var disk = Disk(image);
        var log = new LogHarness(disk);
        Assert.Equal(RecoveryOutcome.Corrupt, log.Recovered.Outcome);
        Assert.Throws<InvariantBrokenException>(() => log.AppendNoOp(3));

        log.Log.ResetTo(
            new LogSnapshot
            {
                LastIndex = new LogIndex(10),
                LastTerm = new Term(2),
                EndOffset = new Offset(30),
                Epochs = EpochTable.Empty.With(new Term(2), new LogIndex(1), Offset.Zero),
                State = new byte[] { 7 },
            },
            nowMs: 1
        );
        log.AppendNoOp(3);
        log.Flush();

        var opened = new LogHarness(disk);
        Assert.Equal(
            (RecoveryOutcome.Clean, 11, 11),
            (opened.Recovered.Outcome, opened.Log.FirstIndex.Value, opened.Log.LastIndex.Value)
        );
        Assert.Equal([7], opened.Recovered.LatestSnapshot!.State.ToArray());
    }

    /// <summary>Two segments of terms 5 and 6; the path is that of the second one's index.</summary>
    private static (MemoryDisk Disk, string IndexPath, List<string> Contents) ClosedLogOfTwoTerms()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        log.AppendData(5);
        log.Roll(1);
        for (var i = 0; i < 8; i++)
            log.AppendData(6, valueBytes: 200, fill: (byte)i);
        log.Flush();
        var contents = log.Contents();
        log.Log.Close();
        return (disk, $"{LogHarness.Directory}/00000000000000000002.index", contents);
    }

    private static void Forge(MemoryDisk disk, string indexPath, Action<byte[]> change)
    {
        var index = ReadFile(disk, indexPath);
        change(index);
        BinaryPrimitives.WriteUInt32LittleEndian(index.AsSpan(12), Crc32C.Compute(index.AsSpan(96)));
        BinaryPrimitives.WriteUInt32LittleEndian(index.AsSpan(8), Crc32C.Compute(index.AsSpan(12, 84)));
        using var file = disk.Open(indexPath, DiskOpenMode.ReadWrite);
        file.Write(index, 0);
    }

    /// <summary>The first segment, without the preallocated space after its last entry.</summary>
    internal static byte[] ReadEntries(MemoryDisk disk, LogHarness log) =>
        ReadFile(disk, FirstSegment)[..(int)log.Log.Synced!.Value.Position];

    private static byte[] ReadFile(MemoryDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes;
    }

    /// <summary>
    /// A segment of five entries of several kinds, written by three flushes; the last of them wrote one.
    /// </summary>
    private static (byte[] Image, List<string> Contents, int[] Flushes) SmallSegment()
    {
        var disk = new MemoryDisk();
        var log = new LogHarness(disk);
        log.AppendNoOp(1);
        log.AppendData(1, records: 3, valueBytes: 30, fill: 0xFF);
        log.Flush();
        log.AppendConfiguration(1, 1, 2, 3);
        log.AppendData(2, valueBytes: 10);
        log.Flush();
        log.AppendCommand(2, 9, 9, 9);
        log.Flush();
        return (ReadEntries(disk, log), log.Contents(), [2, 4, 5]);
    }

    private static (byte[] Image, LogCheckpoint Promise) ClosedSegment()
    {
        var (image, _, _) = SmallSegment();
        return (image, Open(image).Log.Close()!.Value); // an intact log closes with a checkpoint
    }

    private static void Overwrite(MemoryDisk disk, string path, long position, byte value)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        file.Write([value], position);
    }

    private static MemoryDisk Disk(byte[] image)
    {
        var disk = new MemoryDisk();
        disk.CreateDirectory(LogHarness.Directory);
        using var file = disk.Open(FirstSegment, DiskOpenMode.CreateNew);
        file.Write(image, 0);
        return disk;
    }

    private static LogHarness Open(byte[] image, LogCheckpoint? checkpoint = null, RaftGroupId? group = null) =>
        new(Disk(image), checkpoint: checkpoint, group: group);
}
