using System.Buffers;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Transactions;
using RaftLog.Simulation;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>
/// The history of aborted transactions is bounded, and read_committed finds the evicted ones in the log.
/// </summary>
public sealed class EvictedAbortsTests
{
    private static readonly ReplicationOptions Forgetful = new() { AbortedTransactionsMax = 2 };

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 600)]
    [InlineData(3, 1 << 20)]
    public void Readers_see_exactly_the_committed_records_from_every_offset_also_after_a_restart(int seed, int bytesMax)
    {
        var (disk, random) = (new SimulatedDisk(1), new DeterministicRandom((ulong)seed));
        var settings = new PartitionSettings { SegmentBytes = 2000 };
        var steps = TransactionSteps.On(new Broker(disk, Forgetful), settings);
        var (open, sequences, committed) = (new List<long>[] { [], [], [] }, new int[3], new List<long>());
        for (var step = 0; step < 90; step++)
        {
            // Producer 2 has long transactions. The last steps end all that are open.
            var producer = step < 87 ? random.Next(3) : step - 87;
            if (step < 87 && random.Next(producer == 2 ? 10 : 2) > 0)
            {
                open[producer].Add(steps.Write(producer, sequences[producer]++).Offset);
                continue;
            }

            var commits = random.Next(3) == 0;
            steps.End(producer, commits, timeMs: step);
            if (commits)
                committed.AddRange(open[producer]);
            open[producer].Clear();
            Assert.Equal(
                committed.Order().Where(offset => offset < steps.Ends.Stable),
                Consume(steps.Partition, 0, 1 << 20)
            );
        }

        Assert.Equal(2, steps.Partition.Status.Aborted!.Count);
        disk.Crash(CrashMode.KeepingAll);
        using var restarted = new Broker(disk, Forgetful);
        var partition = restarted.Open(settings);
        for (var from = partition.Status.HighWatermark.Value; from >= 0; from -= 7)
            Assert.Equal(committed.Order().Where(offset => offset >= from), Consume(partition, from, bytesMax));
        var aborted = partition.AbortedBetween(Offset.Zero, partition.Status.HighWatermark);
        Assert.Equal(
            committed.Order(),
            ReadRecords(partition)
                .Where(each => !aborted.Contains(each.Producer, each.Offset))
                .Select(static each => each.Offset.Value)
        );
    }

    [Fact]
    public void A_snapshot_stops_growing_and_stores_the_evicted_part_in_a_section_of_the_previous_release()
    {
        var state = new PartitionState(new ProducerLimits(1000) { AbortedMax = 2 });
        var sizes = new List<int>();
        for (var offset = 0; offset < 20; offset++)
        {
            var batch =
                offset % 2 == 0
                    ? TransactionSteps.Batch(7, -1)
                    : ControlBatch.Build(new TransactionMarker(ControlRecordType.Abort, 7, 0, 5, 9));
            state.Replay(
                default(LogEntry) with
                {
                    Kind = EntryKind.Data,
                    Index = new LogIndex(offset + 1),
                    BaseOffset = new Offset(offset),
                    RecordSpan = 1,
                },
                batch
            );
            sizes.Add(SnapshotOf(state).Length);
        }

        var bytes = SnapshotOf(state);
        state.Restore(new LogIndex(20), bytes);

        Assert.Single(sizes.Skip(5).Distinct());
        Assert.EndsWith(
            "03" + "10000000" + "FFFFFFFFFFFFFFFF" + "1000000000000000",
            Convert.ToHexString(bytes),
            StringComparison.Ordinal
        );
        Assert.Equal(bytes, SnapshotOf(state));
        Assert.Empty(state.Transactions.Undecided);

        // A follower gets the snapshot that the log starts with, so a follower of the previous release drops the range
        // at once too.
        state.Transactions.Advance(new LogIndex(20), new Offset(20), logStartOffset: new Offset(20));
        Assert.Empty(state.Transactions.StoredRanges());
    }

    [Fact]
    public void A_corrupt_marker_of_an_evicted_transaction_does_not_expose_its_records()
    {
        var disk = new SimulatedDisk(1);
        var options = Forgetful with { StateIntervalBytes = 1 };
        var settings = new PartitionSettings { SegmentBytes = 2000 };
        using var broker = new Broker(disk, options);
        var before = TransactionSteps.On(broker, settings);
        before.Write(8, 0, isTransactional: false);
        before.Write(7, 0);
        var markerAt = before.Partition.Replica.Store.SegmentBoundaries[0].Bytes;
        for (var i = 1; i < 20; i++)
        {
            before.End(7, commits: i == 2, timeMs: i);
            before.Write(7, i);
        }

        broker.Stop();
        disk.FlipBit($"{before.Partition.Replica.Store.Directory}/00000000000000000001.log", markerAt + 130, bit: 2);
        using var restarted = new Broker(disk, options);
        var after = TransactionSteps.On(restarted, settings);

        Assert.Equal((ReadStatus.Ok, 1, ""), after.Read(0));
        Assert.Equal((ReadStatus.Corrupt, 1, ""), after.Read(1));
        Assert.Equal([3], Consume(after.Partition, 3, 1 << 20));
    }

    /// <summary>
    /// The offsets that a Kafka consumer delivers: it drops a listed producer's batches from the listed offset up to
    /// the abort marker.
    /// </summary>
    private static List<long> Consume(Partition partition, long from, int bytesMax)
    {
        var delivered = new List<long>();
        for (var next = new Offset(from); next < partition.Status.LastStableOffset; )
        {
            var read = partition.Read(next, bytesMax, atLeastOne: true, onlyStable: true);
            if (read.Status == ReadStatus.NotInMemory)
                read = partition.ReadFromDisk(next, bytesMax, atLeastOne: true, onlyStable: true);
            using var batches = read.Batches!;
            var (listed, dropping) = (
                new Queue<AbortedTransaction>(read.ListAborted().OrderBy(static each => each.FirstOffset.Value)),
                new HashSet<long>()
            );
            foreach (var batch in batches.Batches)
            {
                var header = new RecordBatchHeader(batch.Span);
                while (listed.TryPeek(out var aborted) && aborted.FirstOffset <= header.LastOffset)
                    dropping.Add(listed.Dequeue().ProducerId);
                if (!header.IsControl && !dropping.Contains(header.ProducerId))
                    delivered.Add(header.BaseOffset.Value);
                if (
                    header.IsControl
                    && ControlBatch.TryRead(batch.Span, out var marker)
                    && marker.Type == ControlRecordType.Abort
                )
                    dropping.Remove(header.ProducerId);
            }

            next = batches.EndOffset;
        }

        return delivered;
    }

    private static List<(long Producer, Offset Offset)> ReadRecords(Partition partition)
    {
        var records = new List<(long, Offset)>();
        for (var next = Offset.Zero; next < partition.Status.HighWatermark; next += 1)
        {
            using var batches = partition.ReadFromDisk(next, 1, atLeastOne: true, onlyStable: false).Batches!;
            var header = new RecordBatchHeader(batches.Batches[0].Span);
            if (!header.IsControl)
                records.Add((header.ProducerId, next));
        }

        return records;
    }

    private static byte[] SnapshotOf(PartitionState state)
    {
        var output = new ArrayBufferWriter<byte>();
        state.WriteSnapshot(output);
        return output.WrittenSpan.ToArray();
    }
}
