using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

/// <summary>Appending another cluster's batches at their own offsets, and the promotion.</summary>
public sealed class MirrorTests
{
    private const long SourceProducer = 7;

    private static readonly PartitionSettings Mirrored = new() { IsMirrored = true };

    [Fact]
    public async Task A_range_is_appended_only_at_its_position_and_missing_offsets_become_gaps()
    {
        using var broker = new Broker(new MemoryDisk());
        var steps = TransactionSteps.On(broker, Mirrored);
        var first = await PositionAsync(steps);
        const long far = 5L * int.MaxValue;

        var second = await AppendAsync(
            broker,
            steps,
            first,
            end: far + 3,
            sourceStart: far,
            Plain(far),
            Plain(far + 2)
        );

        Assert.Equal((far, far + 3), (second?.Start.Value, second?.End.Value));
        Assert.Null(await AppendAsync(broker, steps, first, end: 1, sourceStart: 0, Plain(0)));
        Assert.Equal(ProduceStatus.ReadOnly, steps.Write(producer: 1, sequence: 0, isTransactional: false).Status);
        Assert.Equal(ProduceStatus.ReadOnly, steps.End(producer: 1, commits: false, kind: MarkerKind.Forced).Status);

        // A coordinator must be able to end a transaction that has added the partition.
        Assert.Equal(ProduceStatus.Ok, steps.End(producer: 1, commits: false).Status);
        Assert.Equal((far + 3, far + 3), steps.Ends);
    }

    [Fact]
    public async Task A_position_of_an_earlier_term_is_rejected()
    {
        var disk = new MemoryDisk();
        MirrorPosition? before;
        using (var broker = new Broker(disk))
        {
            var steps = TransactionSteps.On(broker, Mirrored);
            before = await AppendAsync(broker, steps, await PositionAsync(steps), end: 1, sourceStart: 0, Plain(0));
        }

        using var restarted = new Broker(disk);
        var after = TransactionSteps.On(restarted, Mirrored);

        Assert.Null(await AppendAsync(restarted, after, before!, end: 2, sourceStart: 0, Plain(1)));
        Assert.Equal(before! with { Term = before.Term.Next() }, await PositionAsync(after));
    }

    [Fact]
    public async Task A_promotion_that_was_missed_aborts_open_transactions_and_forgets_the_producers()
    {
        var disk = new MemoryDisk();
        using (var broker = new Broker(disk))
        {
            var steps = TransactionSteps.On(broker, Mirrored);
            await AppendAsync(
                broker,
                steps,
                await PositionAsync(steps),
                end: 2,
                sourceStart: 0,
                Transactional(0),
                Plain(1)
            );
            Assert.Equal((0, 2), steps.Ends);
        }

        using var promoted = new Broker(disk);
        var after = TransactionSteps.On(promoted);
        promoted.Time.Advance(TimeSpan.FromSeconds(1));
        promoted.Flushes.FlushAll();

        Assert.Equal((3, 3), after.Ends);
        Assert.Equal($"{SourceProducer}@0", after.Read(0).Aborted);
        Assert.Equal(
            (MirrorPhase.Promoted, 2, 1),
            (
                after.Partition.Mirror.State.Phase,
                after.Partition.Mirror.State.CopiedEnd.Value,
                after.Partition.Mirror.State.AbortedCount
            )
        );
        var reply = after.Write(SourceProducer, sequence: 0, isTransactional: false);
        Assert.Equal((3, false), (reply.Offset, reply.IsDuplicate));
    }

    [Fact]
    public async Task A_transaction_whose_marker_the_source_has_deleted_does_not_hang()
    {
        using var broker = new Broker(new MemoryDisk());
        var steps = TransactionSteps.On(broker, Mirrored);
        var position = await AppendAsync(
            broker,
            steps,
            await PositionAsync(steps),
            end: 1,
            sourceStart: 0,
            Transactional(0)
        );

        var emptied = await AppendAsync(broker, steps, position!, end: 9, sourceStart: 9);
        await AppendAsync(broker, steps, emptied!, end: 10, sourceStart: 9, Plain(9));

        // This is the abort marker, which a mirror of this partition needs.
        Assert.Equal(1, emptied!.LastBatch.LastOffset.Value);
        Assert.Equal((10, 10), steps.Ends);
        Assert.Equal([9], Broker.ReadAll(steps.Partition));
    }

    [Fact]
    public async Task A_transaction_whose_marker_the_source_has_deleted_is_unstable_until_its_trim_is_committed()
    {
        using var broker = new Broker(new MemoryDisk());
        var steps = TransactionSteps.On(broker, Mirrored);
        var position = await AppendAsync(
            broker,
            steps,
            await PositionAsync(steps),
            end: 1,
            sourceStart: 0,
            Transactional(0)
        );

        await steps.Partition.Mirror.AppendAsync(new(position!, new Offset(2), []) { SourceStart = new(2) });

        Assert.Equal((0, 1), steps.Ends);
        broker.Flushes.FlushAll();
        Assert.Equal((2, 2), steps.Ends);
    }

    [Fact]
    public async Task A_failed_partition_accepts_no_further_range()
    {
        using var broker = new Broker(new MemoryDisk());
        var steps = TransactionSteps.On(broker, Mirrored);
        var position = await AppendAsync(broker, steps, await PositionAsync(steps), end: 1, sourceStart: 0, Plain(0));

        var failing = steps.Partition.Mirror.FailAsync(position!, "Another history.");
        broker.Flushes.FlushAll();
        await failing;

        Assert.Null(await AppendAsync(broker, steps, position!, end: 2, sourceStart: 0, Plain(1)));
        Assert.Equal("Another history.", steps.Partition.Mirror.State.Failure);
    }

    private static byte[] Plain(long offset) =>
        At(offset, TransactionSteps.Batch(-1, -1, epoch: -1, isTransactional: false));

    private static byte[] Transactional(long offset) => At(offset, TransactionSteps.Batch(SourceProducer, sequence: 0));

    private static byte[] At(long offset, byte[] batch)
    {
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(batch, offset);
        return batch;
    }

    private static async Task<MirrorPosition> PositionAsync(TransactionSteps steps) =>
        Assert.IsType<MirrorPosition>(await steps.Partition.Mirror.ReadPositionAsync());

    private static async Task<MirrorPosition?> AppendAsync(
        Broker broker,
        TransactionSteps steps,
        MirrorPosition from,
        long end,
        long sourceStart,
        params byte[][] batches
    )
    {
        var range = new MirroredRange(from, new Offset(end), [.. batches.Select(batch => broker.Payloads.Copy(batch))])
        {
            SourceStart = new(sourceStart),
        };
        var position = await steps.Partition.Mirror.AppendAsync(range);
        broker.Flushes.FlushAll();
        return position;
    }
}
