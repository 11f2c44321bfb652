using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Records;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Reading, searching and producing records.</summary>
[Collection(SharedCluster.Name)]
public sealed class RecordRoutesTests(SharedCluster cluster)
{
    private static readonly long Epoch = DateTimeOffset.UtcNow.AddMinutes(-30).ToUnixTimeMilliseconds();

    [Fact]
    public async Task Record_bytes_round_trip_through_any_broker()
    {
        await cluster.CreateAsync("bytes", partitions: 3);
        const string Record =
            """{"key":{"text":"ключ"},"value":{"base64":"AP/DKA=="},"headers":[{"key":"h","value":{"text":""}},{"key":"none"}]}""";

        List<RecordReceipt> receipts = [];
        foreach (var api in cluster.All)
            receipts.Add(await api.PostAsync<RecordReceipt>("topics/bytes/records", Record));
        await cluster.Api.PostAsync<RecordReceipt>(
            "topics/bytes/records",
            $$"""{"partition":{{receipts[0].Partition}}}"""
        );

        Assert.All(receipts, static receipt => Assert.Equal(Murmur2.PartitionOf("ключ"u8, 3), receipt.Partition));
        Assert.Equal([0, 1, 2], receipts.Select(static receipt => receipt.Offset.Value));
        foreach (var api in cluster.All)
        {
            var records = (await api.GetAsync<RecordPage>("topics/bytes/records")).Items;
            Assert.Equal((4, null, null), (records.Count, records[0].Key, records[0].Value));
            Assert.Equal([0, 0xFF, 0xC3, 0x28], records[1].Value?.Base64);
            Assert.Equal(
                [("h", 0), ("none", null)],
                records[1]
                    .Headers.Select(static header => (Encoding.UTF8.GetString(header.Key.Base64), header.Value?.Size))
            );
            Assert.Equal(receipts[2].Timestamp, records[1].Timestamp);
        }

        var cut = (await cluster.Api.GetAsync<RecordPage>("topics/bytes/records?order=oldest&limit=1&valueBytes=3"))
            .Items[0]
            .Value;
        Assert.Equal((3, 4, true), (cut?.Base64.Length, cut?.Size, cut?.IsTruncated));
    }

    /// <summary>
    /// Uses all codecs, varied batch sizes, and records from one byte to more than a fetch. Each record appears once,
    /// for any page boundaries.
    /// </summary>
    [Fact]
    public async Task Pages_hold_every_record_once_and_in_order()
    {
        await cluster.CreateAsync("walked", partitions: 3);
        var random = new Random(7);
        List<string> all = [];
        for (var batch = 0; batch < 24; batch++)
        {
            var builder = new RecordBatchBuilder(new RecordBatchOptions { Codec = (CompressionCodec)(batch % 5) });
            for (var i = random.Next(1, 12); i > 0; i--)
            {
                all.Add($"{all.Count:D3}{(all.Count % 7 == 0 ? "Needle" : "")}");
                var padding = new byte[random.Next(10) == 0 ? 40_000 : 1];
                random.NextBytes(padding);
                builder.Append(Epoch + all.Count, Encoding.UTF8.GetBytes(all[^1]), padding);
            }

            await cluster.ProduceAsync("walked", random.Next(3), builder.ToArray());
        }

        var needles = all.FindAll(static key => key.Length > 3);
        Assert.Equal(all, await WalkAsync("order=oldest&limit=17"));
        Assert.Equal(all.AsEnumerable().Reverse(), await WalkAsync("limit=17"));
        Assert.Equal(all[40..], await WalkAsync($"time={Epoch + 41}"));
        Assert.Equal(all[..41].AsEnumerable().Reverse(), await WalkAsync($"time={Epoch + 41}&order=newest"));
        Assert.Equal(needles.AsEnumerable().Reverse(), await WalkAsync("search=nEEDLE&limit=3"));

        // With a scan limit, order is preserved only within each partition.
        Assert.Equal(all, (await WalkAsync("scanBytes=1&limit=500")).Order(StringComparer.Ordinal));
        Assert.Equal(
            needles,
            (await WalkAsync("search=needle&scanBytes=1&order=oldest")).Order(StringComparer.Ordinal)
        );
        var bounded = await cluster.Api.GetAsync<RecordPage>("topics/walked/records?search=no such text&scanBytes=1");
        Assert.Equal((0, ScanStop.ScanBytes), (bounded.Items.Count, bounded.StoppedBy));
        Assert.InRange(bounded.ScannedRecords, 1, all.Count / 2);

        async Task<List<string>> WalkAsync(string query)
        {
            List<string> keys = [];
            string? token = null;
            do
            {
                var page = await cluster.Api.GetAsync<RecordPage>(
                    $"topics/walked/records?{query}&valueBytes=16&pageToken={token}"
                );
                // Every record has a key.
                keys.AddRange(page.Items.Select(static record => Encoding.UTF8.GetString(record.Key!.Base64)));
                token = page.NextPageToken;
            } while (token is not null);
            return keys;
        }
    }

    [Theory]
    [InlineData("offset=2", "c d e")]
    [InlineData("offset=2&order=newest", "c b a")]
    [InlineData("offset=9007199254740993", "")]
    [InlineData("offset=9007199254740993&order=newest&limit=2", "e d")]
    public async Task Reading_starts_at_the_given_offset(string query, string expected)
    {
        var topic = $"sought{query.Length}";
        await cluster.CreateAsync(topic);
        await cluster.ProduceAsync(topic, 0, Batches.Of("a", "b", "c", "d", "e"));

        Assert.Equal(
            expected,
            ValuesOf(await cluster.Api.GetAsync<RecordPage>($"topics/{topic}/records?partition=0&{query}"))
        );
    }

    [Fact]
    public async Task Aborted_and_open_transactions_are_shown_only_when_asked_for()
    {
        await cluster.CreateAsync("decided");
        var producer = await RawProducer.StartAsync(cluster.Kafka, isV2: true);
        foreach (var (value, commits) in new[] { ("first", true), ("aborted", false), ("second", true) })
        {
            await producer.SendAsync("decided", value);
            await producer.EndAsync(commits);
            await cluster.Kafka.SettledAsync("decided");
        }

        await producer.SendAsync("decided", "open");

        Assert.Equal("second first", ValuesOf(await cluster.Api.GetAsync<RecordPage>("topics/decided/records")));
        Assert.Equal(
            "first second",
            ValuesOf(await cluster.Api.GetAsync<RecordPage>("topics/decided/records?order=oldest"))
        );
        Assert.Equal(
            "first",
            ValuesOf(
                await cluster.Api.GetAsync<RecordPage>(
                    "topics/decided/records?partition=0&offset=2&order=newest&limit=1"
                )
            )
        );
        Assert.Equal(
            "open second aborted first",
            ValuesOf(await cluster.Api.GetAsync<RecordPage>("topics/decided/records?isolation=uncommitted"))
        );
    }

    [Theory]
    [InlineData("?offset=1", null, 400, "Specify a partition with the offset.")]
    [InlineData("?partition=0&offset=1&time=1", null, 400, "mutually exclusive")]
    [InlineData("?partition=1", null, 404, "has no partition 1. The highest partition is 0.")]
    [InlineData("?pageToken=bmV3ZXN0IHg", null, 400, "invalid for this list")]
    [InlineData("", """{"partition":-1}""", 404, "has no partition -1")]
    [InlineData("", """{"value":{"text":"a","base64":"YQ=="}}""", 400, "The value must have either text or base64")]
    [InlineData("", """{"value":{"base64":"!"}}""", 400, "invalid at $.value.base64")]
    [InlineData("", """{"headers":[null]}""", 400, "A header is null.")]
    public async Task Invalid_input_is_reported(string query, string? body, int status, string said)
    {
        await cluster.CreateAsync("wronged");

        (await cluster.Api.SettledAsync($"topics/wronged/records{query}", body)).AssertProblem(status, said);
    }

    [Fact]
    public async Task A_record_meets_the_limits_of_its_topic()
    {
        await cluster.CreateAsync("limited");

        var reply = await cluster.Api.SettledAsync(
            "topics/limited/records",
            $$$"""{"value":{"text":"{{{new string('x', 2 << 20)}}}"}}"""
        );

        reply.AssertProblem(413, "limited-0 did not acknowledge the record");
    }

    private static string ValuesOf(RecordPage page) =>
        string.Join(' ', page.Items.Select(static record => Encoding.UTF8.GetString(record.Value?.Base64 ?? [])));
}
