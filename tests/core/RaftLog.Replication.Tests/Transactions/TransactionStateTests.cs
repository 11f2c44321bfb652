using System.Buffers;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>Transaction state replayed from batches and markers, and its snapshot.</summary>
public sealed class TransactionStateTests
{
    private const long ExpirationMs = 1000;

    private readonly PartitionState _state = new(new ProducerLimits(ExpirationMs));
    private long _entries;

    [Fact]
    public void A_snapshot_has_the_versions_of_earlier_releases_until_the_first_transaction()
    {
        Replay(TransactionSteps.Batch(7, 0, isTransactional: false));

        Assert.Equal((1, 2, 9 + 13 + 19 + 36), (Snapshot()[0], Snapshot()[9], Snapshot().Length));
    }

    [Fact]
    public void A_snapshot_with_transactions_matches_its_golden_bytes_and_rejects_truncation()
    {
        Replay(TransactionSteps.Batch(7, -1), Abort(7), TransactionSteps.Batch(7, -1));
        var bytes = Snapshot();

        Assert.Equal(
            "02"
                + "0000000000000000"
                + "03"
                + "0000000000000000"
                + "01000000"
                + "0700000000000000"
                + "0000"
                + "0000000000000000"
                + "00"
                + "0200000000000000"
                + "0200000000000000"
                + "0100000000000000"
                + "0000"
                + "05000000"
                + "0900000000000000"
                + "01"
                + "20000000"
                + "0700000000000000"
                + "0000000000000000"
                + "0100000000000000"
                + "0200000000000000",
            Convert.ToHexString(bytes)
        );
        for (var length = 1; length < bytes.Length; length++)
            Assert.Throws<InvalidDataException>(() => _state.Restore(new LogIndex(3), bytes.AsSpan(0, length)));
        _state.Restore(new LogIndex(3), bytes);
        Assert.Equal(bytes, Snapshot());
    }

    [Fact]
    public void A_marker_in_a_snapshot_counts_when_the_snapshot_is_committed()
    {
        Replay(TransactionSteps.Batch(7, 0), Abort(7));

        _state.Restore(new LogIndex(2), Snapshot());

        Assert.Equal((0, 2), (StableAt(1), StableAt(2)));
    }

    [Fact]
    public void A_producer_is_neither_evicted_nor_expired_while_its_transaction_is_open()
    {
        Replay(TransactionSteps.Batch(1, 0), TransactionSteps.Batch(2, 0), Abort(2));

        for (var i = 0; i < ProducerLimits.PartitionMax; i++)
            Replay(TransactionSteps.Batch(100 + i, 0, isTransactional: false));
        Assert.Null(_state.Producers.Find(2));
        _state.Producers.RemoveExpired(2 * ExpirationMs);
        Assert.Equal(Offset.Zero, Assert.Single(_state.Producers.Describe(2 * ExpirationMs)).TransactionFirstOffset);

        Replay(Abort(1));
        _state.Producers.RemoveExpired(2 * ExpirationMs);
        Assert.Equal(0, _state.Producers.Count);
    }

    [Fact]
    public void A_new_epoch_ends_a_transaction_whose_marker_was_compacted_and_hides_nothing()
    {
        Replay(TransactionSteps.Batch(7, 0), TransactionSteps.Batch(7, 0, epoch: 1));

        Assert.Equal(1, StableAt(2));
        Assert.Empty(_state.Transactions.Aborted.Between(Offset.Zero, new Offset(2)));
    }

    [Fact]
    public void No_transaction_is_open_below_the_last_stable_offset()
    {
        Replay(TransactionSteps.Batch(7, 0), TransactionSteps.Batch(8, 0), TransactionSteps.Batch(7, 1));

        _state.Transactions.EndTransactionsBefore(new Offset(2));

        Assert.Equal(2, StableAt(3));
        Replay(Abort(7));
        Assert.Equal(4, StableAt(4));
    }

    private static byte[] Abort(long producer) =>
        ControlBatch.Build(
            new TransactionMarker(ControlRecordType.Abort, producer, 0, CoordinatorEpoch: 5, TimestampMs: 9)
        );

    private void Replay(params byte[][] batches)
    {
        foreach (var batch in batches)
        {
            _state.Replay(
                default(LogEntry) with
                {
                    Kind = EntryKind.Data,
                    Index = new LogIndex(_entries + 1),
                    BaseOffset = new Offset(_entries),
                    RecordSpan = 1,
                },
                batch
            );
            _entries++;
        }
    }

    private long StableAt(long committed)
    {
        _state.Transactions.Advance(new LogIndex(committed), new Offset(committed), Offset.Zero);
        return _state.Transactions.LastStableOffset.Value;
    }

    private byte[] Snapshot()
    {
        var output = new ArrayBufferWriter<byte>();
        _state.WriteSnapshot(output);
        return output.WrittenSpan.ToArray();
    }
}
