using System.Globalization;
using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Records;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>
/// Browsing a topic with more partitions than a page token has positions. The cluster is not shared with other classes,
/// which list its partitions.
/// </summary>
public sealed class WideTopicTests(SharedCluster cluster) : IClassFixture<SharedCluster>
{
    private const int Partitions = ScanProgress.PositionsMax + 44;

    private static readonly long Epoch = DateTimeOffset.UtcNow.AddMinutes(-30).ToUnixTimeMilliseconds();

    [Fact]
    public async Task Pages_hold_every_record_once_and_report_deferred_partitions()
    {
        await cluster.CreateAsync("wide", Partitions);
        for (var partition = 0; partition < Partitions; partition++)
            await ProduceAsync("wide", partition, partition, Partitions + partition);
        var all = Enumerable.Range(0, 2 * Partitions).ToList();

        var newest = await GetAsync("limit=20");
        Assert.Equal(all[^20..].AsEnumerable().Reverse(), NumbersOf(newest));
        Assert.True(newest.IsMerged);
        Assert.Equal(2 * 20, newest.ScannedRecords);
        Assert.Equal(all[..20], NumbersOf(await GetAsync("order=oldest&limit=20")));

        foreach (var order in (string[])["newest", "oldest"])
        {
            var pages = await WalkAsync($"order={order}&limit=200");
            Assert.Equal(all, pages.SelectMany(NumbersOf).Order());
            Assert.Equal((true, false), (pages[0].IsMerged, pages[1].IsMerged));
        }

        Assert.Equal(all[290..], (await WalkAsync($"time={Epoch + 290}&limit=200")).SelectMany(NumbersOf).Order());
        Assert.Equal(
            all[..311],
            (await WalkAsync($"time={Epoch + 310}&order=newest&limit=200")).SelectMany(NumbersOf).Order()
        );
        Assert.Equal(
            [99, 199, 299, 399, 499, 599],
            (await WalkAsync("search=99.&scanBytes=4000")).SelectMany(NumbersOf).Order()
        );

        // Partition 0 has no position in the token, and its new record belongs before the first page.
        await ProduceAsync("wide", 0, 1000);
        Assert.Equal(
            all[^40..^20].AsEnumerable().Reverse(),
            NumbersOf(await GetAsync($"limit=20&pageToken={newest.NextPageToken}"))
        );
    }

    [Fact]
    public async Task A_search_without_matches_reports_deferred_partitions()
    {
        await cluster.CreateAsync("deep", Partitions);
        for (var partition = 0; partition < Partitions; partition++)
        {
            // The first fetch reads the second batch, and leaves the partition unfinished at an old timestamp.
            await ProduceAsync("deep", partition, 0);
            await ProduceAsync("deep", partition, 1, 100 + partition);
        }

        var pages = await WalkAsync("search=absent&limit=1", "deep");

        Assert.Empty(pages.SelectMany(NumbersOf));
        Assert.Contains(pages, static page => !page.IsMerged);
    }

    private static IEnumerable<int> NumbersOf(RecordPage page) =>
        page.Items.Select(static record =>
            int.Parse(Encoding.UTF8.GetString(record.Value?.Base64 ?? []).TrimEnd('.'), CultureInfo.InvariantCulture)
        );

    private Task ProduceAsync(string topic, int partition, params int[] numbers)
    {
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        foreach (var number in numbers)
            builder.Append(Epoch + number, "key"u8.ToArray(), Encoding.UTF8.GetBytes($"{number}."));
        return cluster.ProduceAsync(topic, partition, builder.ToArray());
    }

    private Task<RecordPage> GetAsync(string query, string topic = "wide") =>
        cluster.Api.GetAsync<RecordPage>($"topics/{topic}/records?{query}");

    private async Task<List<RecordPage>> WalkAsync(string query, string topic = "wide")
    {
        List<RecordPage> pages = [await GetAsync(query, topic)];
        while (pages[^1].NextPageToken is { } token)
            pages.Add(await GetAsync($"{query}&pageToken={token}", topic));
        return pages;
    }
}
