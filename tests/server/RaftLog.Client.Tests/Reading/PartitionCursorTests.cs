using System.Buffers.Binary;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Reading;

/// <summary>Reading logs that contain transactions and compaction gaps.</summary>
public class PartitionCursorTests
{
    private const int CrcAt = 17;
    private const int AttributesLowAt = 22;
    private const int LastOffsetDeltaAt = 23;
    private const int RecordsCountAt = 57;

    [Fact]
    public void An_aborted_transaction_is_left_out_from_its_first_offset_to_its_marker()
    {
        byte[][] log =
        [
            Batch(0, producer: 1),
            Marker(1, producer: 1, ControlRecordType.Commit),
            Batch(2, producer: 1),
            Batch(3, producer: 2),
            Batch(4),
            Batch(5, producer: 1),
            Marker(6, producer: 1, ControlRecordType.Abort),
            Batch(7, producer: 1),
            Marker(8, producer: 1, ControlRecordType.Commit),
            Batch(9, producer: 1),
            Marker(10, producer: 1, ControlRecordType.Abort),
            Marker(11, producer: 2, ControlRecordType.Commit),
        ];

        Assert.Equal("0 3 4 7, next 12", Read(0, log, (1, 9), (1, 2)));
        Assert.Equal("7, next 12", Read(5, log[5..], (1, 9), (1, 2)));
        Assert.Equal("7, next 12", Read(7, log[5..], (1, 9), (1, 2)));
    }

    [Fact]
    public void An_aborted_transaction_whose_records_were_compacted_away_hides_nothing_behind_its_marker() =>
        Assert.Equal(
            "6, next 7",
            Read(0, [Marker(5, producer: 1, ControlRecordType.Abort), Batch(6, producer: 1)], (1, 2))
        );

    [Fact]
    public void A_reader_skips_offset_gaps_and_partly_or_fully_compacted_batches()
    {
        var thinned = Builder(10).KeepLastOffsetDelta(4).ToArray();
        var empty = Batch(20)[..RecordBatchHeader.Bytes];
        BinaryPrimitives.WriteInt32BigEndian(
            empty.AsSpan(sizeof(long)),
            empty.Length - RecordBatchHeader.LengthPrefixBytes
        );
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(LastOffsetDeltaAt), 9);
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(RecordsCountAt), 0);

        Assert.Equal(", next 15", Read(12, [thinned]));
        Assert.Equal("10, next 30", Read(3, [thinned, With(empty, (BatchAttributes)CompressionCodec.Lz4)]));
    }

    [Fact]
    public void A_tombstone_keeps_its_time_in_a_batch_whose_base_is_a_delete_horizon()
    {
        var batch = new RecordBatchBuilder()
            .Append(9_000, new NullableBytes("a"u8), default)
            .Append(1_000, new NullableBytes("b"u8), default)
            .ToArray();

        var record = Assert.Single(
            Decoder().Decode(new FetchedBatch(0, 1, long.MaxValue, With(batch, BatchAttributes.DeleteHorizon)), out _)
        );

        Assert.Equal(("b", true, 1_000), (record.Key, record.IsTombstone, record.Timestamp.ToUnixTimeMilliseconds()));
    }

    private static string Read(long from, byte[][] log, params (long Producer, long First)[] aborted)
    {
        var response = new FetchResponse.PartitionData
        {
            Records = new WireRecords(log.SelectMany(static b => b).ToArray()),
            AbortedTransactions =
            [
                .. aborted.Select(static a => new FetchResponse.AbortedTransaction
                {
                    ProducerId = a.Producer,
                    FirstOffset = a.First,
                }),
            ],
        };
        var (cursor, batches) = (new PartitionCursor(0, from, long.MaxValue), new List<FetchedBatch>());
        Assert.Null(cursor.ReadBatches(response, batches, new BrokerAddress("leader", 1)));
        return $"{string.Join(' ', batches.SelectMany(static b => Decoder().Decode(b, out _)).Select(static r => r.Offset))}, next {cursor.Next}";
    }

    private static BatchDecoder<string, string> Decoder() => new("t", Serdes.String, Serdes.String);

    private static byte[] Batch(long offset, long producer = -1) => Builder(offset, producer).ToArray();

    private static RecordBatchBuilder Builder(long offset, long producer = -1) =>
        new RecordBatchBuilder(
            new()
            {
                BaseOffset = new Offset(offset),
                ProducerId = producer,
                IsTransactional = producer >= 0,
            }
        ).Append(0, default, default);

    private static byte[] Marker(long offset, long producer, ControlRecordType type) =>
        ControlBatch.Build(new TransactionMarker(type, producer, 0, 0, 0), new Offset(offset));

    private static byte[] With(byte[] batch, BatchAttributes attribute)
    {
        batch[AttributesLowAt] |= (byte)attribute;
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(CrcAt), RecordBatch.ComputeCrc(batch));
        return batch;
    }
}
