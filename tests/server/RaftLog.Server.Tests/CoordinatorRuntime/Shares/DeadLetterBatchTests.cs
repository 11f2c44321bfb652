using System.Text;
using RaftLog.Admin;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Transactions;
using RaftLog.Server.CoordinatorRuntime.Shares;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Shares;

public sealed class DeadLetterBatchTests
{
    private static readonly Guid TopicId = Guid.NewGuid();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_letter_names_the_topic_id_the_timestamp_and_the_failure(bool copies)
    {
        var failed = Range(0, 1) with
        {
            Status = DeliveryStatus.Exhausted,
            Cause = FailureCause.Released,
            Reason = "no such user",
            DeliveryCount = 3,
        };

        var letter = Assert.Single(Read(Builder(copies).Build([failed], [Source(0, [1, 2])]).Batch));

        Assert.Equal(copies ? 2 : null, letter.ValueBytes);
        Assert.Equal(
            new Dictionary<string, string>
            {
                ["topic"] = "t",
                ["partition"] = "4",
                ["offset"] = "0",
                ["group"] = "g",
                ["delivery.count"] = "3",
                ["message"] = "Offset delivery count exceeded the threshold.",
                ["topic.id"] = TopicId.ToKafkaString(),
                ["timestamp"] = "1234",
                ["cause"] = "released",
                ["reason"] = "no such user",
            },
            letter.Headers
        );
    }

    [Fact]
    public void An_expired_record_is_copied_even_if_the_group_copies_no_other()
    {
        ShareRange[] ranges = [Range(0, 1), Range(1, 2) with { Status = DeliveryStatus.Expired }];

        var letters = Read(Builder(copies: false).Build(ranges, [Source(0, [1]), Source(1, [1, 2])]).Batch);

        Assert.Equal([null, 2], letters.Select(static letter => letter.ValueBytes));
    }

    [Fact]
    public void Records_with_alternating_codecs_share_one_batch()
    {
        var sources = Enumerable
            .Range(0, 1000)
            .Select(static i => Source(i, [1], new() { Codec = (CompressionCodec)(i % 2) }));

        var (batch, end) = Builder().Build([Range(0, 1000)], [.. sources]);

        Assert.Equal((1000, 1000), (end.Value, Read(batch).Count(static letter => letter.ValueBytes == 1)));
    }

    [Fact]
    public void A_long_range_of_deleted_records_takes_bounded_work()
    {
        var (batch, end) = Builder().Build([Range(0, long.MaxValue / 2)], []);

        Assert.Equal(end.Value, Read(batch).Count);
        Assert.InRange(batch.Length, 1, 2 * DeadLetterBatch.BytesTarget);
    }

    [Theory]
    [InlineData(2 * DeadLetterBatch.BytesTarget, true)]
    [InlineData(5 * DeadLetterBatch.BytesTarget, false)]
    public void A_large_letter_is_alone_and_has_a_copy_only_if_it_can_be_sent(int bytes, bool hasCopy)
    {
        ReadOnlyMemory<byte>[] sources = [Source(0, [1]), Source(1, new byte[bytes]), Source(2, [1])];

        var large = Read(Builder().Build([Range(1, 2)], sources).Batch);

        Assert.Equal(1, Builder().Build([Range(0, 3)], sources).End.Value);
        Assert.Equal(hasCopy ? 2 : 3, Builder().Build([Range(1, 3)], sources).End.Value);
        Assert.Equal(hasCopy ? bytes : null, Assert.Single(large).ValueBytes);
    }

    [Fact]
    public void A_letter_that_fails_again_and_again_keeps_the_first_origin_and_stops_growing()
    {
        List<byte[]> hops = [Builder().Build([Range(7, 8)], [Source(7, [1])]).Batch];
        while (hops.Count < 4)
            hops.Add(Builder(topic: "dlq.x").Build([Range(0, 1)], [hops[^1]]).Batch);

        var headers = Assert.Single(Read(hops[^1])).Headers;

        Assert.Equal(("dlq.x", "t", "7"), (headers["topic"], headers["original.topic"], headers["original.offset"]));
        Assert.Equal(hops[^2].Length, hops[^1].Length);
    }

    [Fact]
    public void A_letter_states_a_transaction_that_is_not_committed()
    {
        var sources = Enumerable
            .Range(0, 3)
            .Select(static i => Source(i, [1], new() { IsTransactional = true, ProducerId = i }));
        var builder = new DeadLetterBatch("g", new("t", 0), TopicId, nowMs: 1)
        {
            StableEnd = new(2),
            Aborted = new([new AbortedTransaction(1, new(1), new(5))]),
        };

        var letters = Read(builder.Build([Range(0, 3)], [.. sources]).Batch);

        Assert.Equal(
            [null, "aborted", "undecided"],
            letters.Select(static letter => letter.Headers.GetValueOrDefault("transaction"))
        );
    }

    private static DeadLetterBatch Builder(bool copies = true, string topic = "t") =>
        new("g", new(topic, 4), TopicId, nowMs: 9999)
        {
            CopiesRecords = copies,
            BytesMax = 4 * DeadLetterBatch.BytesTarget,
        };

    private static ShareRange Range(long first, long end) =>
        new(new(first), new(end)) { Status = DeliveryStatus.Rejected };

    private static ReadOnlyMemory<byte> Source(long offset, byte[] value, RecordBatchOptions? options = null) =>
        new RecordBatchBuilder((options ?? RecordBatchOptions.Plain) with { BaseOffset = new(offset) })
            .Append(1234, null, value)
            .ToArray();

    private static List<(int? ValueBytes, Dictionary<string, string> Headers)> Read(byte[] batch)
    {
        List<(int?, Dictionary<string, string>)> letters = [];
        using var reader = new RecordBatchReader(batch, 64 << 20);
        var records = reader.Records;
        while (records.MoveNext())
        {
            Dictionary<string, string> headers = [];
            foreach (var header in records.Current.Headers)
                headers.Add(
                    Encoding.UTF8.GetString(header.Key[LetterHeaders.Prefix.Length..]),
                    Encoding.UTF8.GetString(header.Value.Span)
                );
            letters.Add((records.Current.Value.ToArray()?.Length, headers));
        }

        return letters;
    }
}
