using System.Buffers;
using CsCheck;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Tests;

public class ProducerTableTests
{
    private const long ExpirationMs = 1000;

    [Fact]
    public void Sequences_wrap_from_the_largest_number_to_zero()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        Append(table, 1, epoch: 0, int.MaxValue - 1, span: 2, offset: 0, timeMs: 0);

        Assert.Equal(ProducerCheck.Accept, table.Check(1, 0, 0, 1, 0, out _));
        Assert.Equal(ProducerCheck.OutOfOrder, table.Check(1, 0, 1, 1, 0, out _));
        Assert.Equal(ProducerCheck.Duplicate, table.Check(1, 0, int.MaxValue - 1, 2, 0, out _));
    }

    [Fact]
    public void Only_the_last_five_batches_are_recognised()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        for (var i = 0; i < 6; i++)
            Append(table, 1, 0, i, 1, i, 0);

        Assert.Equal(ProducerCheck.OutOfOrder, table.Check(1, 0, 0, 1, 0, out _));
        Assert.Equal(ProducerCheck.Duplicate, table.Check(1, 0, 1, 1, 0, out var original));
        Assert.Equal((1L, 7L), (original.BaseOffset.Value, original.LogAppendTimeMs));
    }

    [Fact]
    public void A_forgotten_producer_may_start_anywhere()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        Append(table, 1, 0, 0, 1, 0, timeMs: 0);

        Assert.Equal(ProducerCheck.OutOfOrder, table.Check(1, 0, 9, 1, ExpirationMs, out _));
        Assert.Equal(ProducerCheck.Accept, table.Check(1, 0, 9, 1, ExpirationMs + 1, out _));
    }

    [Fact]
    public void A_snapshot_and_what_follows_give_the_same_table_as_the_whole_log()
    {
        var gen = Gen.Select(Gen.Long[1, 4], Gen.Short[0, 2], Gen.Int[0, 3], Gen.Int[1, 3], Gen.Int[0, 400]);
        gen.Array[1, 80]
            .ForAll(steps =>
            {
                var whole = new ProducerTable(new ProducerLimits(ExpirationMs));
                var resumed = new ProducerTable(new ProducerLimits(ExpirationMs));
                long offset = 0,
                    timeMs = 0;
                for (var i = 0; i < steps.Length; i++)
                {
                    var (id, epoch, sequence, span, wait) = steps[i];
                    timeMs += wait;
                    if (whole.Check(id, epoch, sequence, span, timeMs, out _) == ProducerCheck.Accept)
                    {
                        Append(whole, id, epoch, sequence, span, offset, timeMs);
                        Append(resumed, id, epoch, sequence, span, offset, timeMs);
                        offset += span;
                    }

                    if (i == steps.Length / 2)
                        resumed = Copy(resumed);
                }

                return Bytes(whole).AsSpan().SequenceEqual(Bytes(resumed));
            });
    }

    [Fact]
    public void A_snapshot_of_version_1_is_read_and_knows_no_append_times()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        var bytes = Convert.FromHexString(
            "01f40100000000000001000000"
                + "07000000000000000200f40100000000000001"
                + "030000000400000014000000000000001e0000000000000005000000"
        );

        Assert.Equal(bytes.Length, table.ReadFrom(bytes));
        Assert.Equal(ProducerCheck.Duplicate, table.Check(7, 2, 3, 2, 500, out var original));
        Assert.Equal(new BatchMetadata(3, 4, new Offset(20), new LogIndex(30), new Term(5), -1), original);
    }

    [Fact]
    public void Every_truncation_of_a_snapshot_is_refused()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        for (var i = 0; i < 8; i++)
            Append(table, i % 2, 0, i / 2, 1, i, 0);
        var bytes = Bytes(table);

        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<InvalidDataException>(() =>
                new ProducerTable(new ProducerLimits(ExpirationMs)).ReadFrom(bytes.AsSpan(0, length))
            );
    }

    [Fact]
    public void The_most_recently_active_producers_are_retained()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        for (var id = 0; id < ProducerLimits.PartitionMax; id++)
            Append(table, id, 0, 0, 1, id, 0);
        Append(table, 0, 0, 1, 1, ProducerLimits.PartitionMax, 0);
        for (var id = 0; id < 10; id++)
            Append(table, 1_000_000 + id, 0, 0, 1, 1_000_000 + id, 0);

        Assert.Equal(ProducerLimits.PartitionMax, table.Count);
        Assert.Equal(ProducerCheck.Duplicate, table.Check(0, 0, 0, 1, 0, out _));
        Assert.All(Enumerable.Range(1, 10), id =>
            Assert.Equal(ProducerCheck.Accept, table.Check(id, 0, 7, 1, 0, out _))
        );
        Assert.Equal(ProducerCheck.Duplicate, table.Check(11, 0, 0, 1, 0, out _));

        // The order survives a snapshot.
        var copy = Copy(table);
        Append(copy, 2_000_000, 0, 0, 1, 2_000_000, 0);
        Append(table, 2_000_000, 0, 0, 1, 2_000_000, 0);
        Assert.True(Bytes(table).AsSpan().SequenceEqual(Bytes(copy)));
    }

    [Fact]
    public void Above_the_broker_producer_limit_each_partition_keeps_its_share()
    {
        var limits = new ProducerLimits(ExpirationMs);
        var table = new ProducerTable(limits);
        for (var id = 0; id < 3 * ProducerLimits.PartitionShare; id++)
            Append(table, id, 0, 0, 1, id, 0);
        limits.IsOverBrokerLimit = true;
        for (var id = 0; id < 3 * ProducerLimits.PartitionShare; id++)
            Append(table, 1_000_000 + id, 0, 0, 1, 1_000_000 + id, 0);

        Assert.Equal(ProducerLimits.PartitionShare, table.Count);
    }

    [Fact]
    public void Above_the_broker_producer_limit_only_new_producers_cause_evictions()
    {
        var limits = new ProducerLimits(ExpirationMs);
        var table = new ProducerTable(limits);
        const int Count = 2 * ProducerLimits.PartitionShare;
        for (var id = 0; id < Count; id++)
            Append(table, id, 0, 0, 1, id, 0);
        limits.IsOverBrokerLimit = true;

        for (var id = 0; id < Count; id++)
            Append(table, id, 0, 1, 1, Count + id, 0);
        Assert.Equal(Count, table.Count);
        table.ReadFrom(Bytes(table));
        Assert.Equal(Count, table.Count);
        Append(table, Count, 0, 0, 1, 2 * Count, 0);
        Assert.Equal(Count - 1, table.Count);
    }

    [Fact]
    public void The_expiration_can_be_altered()
    {
        var limits = new ProducerLimits(ExpirationMs);
        var table = new ProducerTable(limits);
        Append(table, 1, 0, 0, 1, 0, timeMs: 0);

        limits.ExpirationMs = 10 * ExpirationMs;
        Assert.Equal(ProducerCheck.Duplicate, table.Check(1, 0, 0, 1, 10 * ExpirationMs, out _));
        limits.ExpirationMs = 1;
        Assert.Equal((ProducerCheck.Accept, 0), (table.Check(1, 0, 0, 1, 2, out _), table.Describe(2).Count()));
    }

    [Fact]
    public void Producer_expiration_recovers_after_a_fast_clock_is_corrected()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        Append(table, 1, 0, 0, 1, 0, timeMs: 1_000_000);
        Append(table, 2, 0, 0, 1, 1, timeMs: 0);

        var copy = Copy(table);

        Assert.Equal(ProducerCheck.Duplicate, copy.Check(2, 0, 0, 1, 0, out _));
    }

    [Fact]
    public void The_size_of_a_snapshot_is_known_before_it_is_written()
    {
        var table = new ProducerTable(new ProducerLimits(ExpirationMs));
        for (var i = 0; i < 40; i++)
            Append(table, i % 7, (short)(i / 20), i / 7, 1, i, timeMs: i * 30);

        Assert.Equal(Bytes(table).Length, table.SnapshotBytes);
        Assert.Equal(table.SnapshotBytes, Copy(table).SnapshotBytes);
    }

    private static void Append(
        ProducerTable table,
        long id,
        short epoch,
        int sequence,
        int span,
        long offset,
        long timeMs
    )
    {
        var entry = new LogEntry
        {
            Kind = EntryKind.Data,
            Index = new LogIndex(offset + 1),
            Term = new Term(1),
            BaseOffset = new Offset(offset),
            RecordSpan = span,
            AppendTimeMs = timeMs,
        };
        table.Append(entry, id, epoch, sequence, timeMs + 7);
    }

    private static byte[] Bytes(ProducerTable table)
    {
        var output = new ArrayBufferWriter<byte>();
        table.WriteTo(output);
        return output.WrittenSpan.ToArray();
    }

    private static ProducerTable Copy(ProducerTable table)
    {
        var copy = new ProducerTable(new ProducerLimits(ExpirationMs));
        copy.ReadFrom(Bytes(table));
        return copy;
    }
}
