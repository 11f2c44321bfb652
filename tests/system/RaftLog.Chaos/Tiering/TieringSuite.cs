using System.Diagnostics;
using System.Text.Json;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tiering;

/// <summary>
/// Tiered storage against a real object store: upload memory, remote reads, a new replica, an
/// outage, and a restore. Performance targets apply only at full size; a smaller run prints the figures.
/// </summary>
internal sealed class TieringSuite(
    IReadOnlyList<string> broker,
    string storeProgram,
    int mebibytes,
    int outageSeconds,
    Verdict verdict
)
{
    private const int FullMebibytes = 5120;
    private const int RecordBytes = 4096;
    private const int RestoredPartitions = 100;
    private const string Topic = "tiered";

    private readonly byte[] _noise = System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20);
    private readonly int _records = mebibytes * ((1 << 20) / RecordBytes);

    private long Bytes => (long)mebibytes << 20;

    internal async Task RunAsync()
    {
        using var server = new StoreServer(storeProgram);
        await server.StartAsync();
        using var cluster = new TieredCluster(broker, server, "tiering.uploadInterval=5s");
        await cluster.Brokers.StartAllAsync();
        await UploadAsync(cluster);
        await ReadBackAsync(cluster);
        await AddReplicaAsync(cluster);
        await RestoreAsync(cluster, await OutageAsync(cluster));
        if (verdict.HasFailed)
            cluster.Brokers.KeepWork();
    }

    private static async Task<JsonElement> DescribeAsync(TieredCluster cluster) =>
        (await cluster.CallAsync($"topics/{Topic}")).GetProperty("partitions")[0];

    private static long PeakMemory(TieredCluster cluster) =>
        cluster.Brokers.Running.Max(index => ProcessUsage.PeakResidentBytes(cluster.Brokers.ProcessOf(index).Id));

    private async Task UploadAsync(TieredCluster cluster)
    {
        var segments = $"segment.bytes={Math.Max(1 << 20, Bytes / 80)}";
        await cluster.CreateTopicAsync("plain", 1, 1, segments, "remote.storage.enable=false");
        await cluster.CreateTopicAsync(Topic, 1, 1, segments, $"local.retention.bytes={Bytes / 20}");
        Produce(cluster, "plain", 0, _records);
        var memory = PeakMemory(cluster);
        Produce(cluster, Topic, 0, _records);
        await cluster.BackUpAsync();
        memory = PeakMemory(cluster) - memory;
        Target("uploading costs at most 64 MB", memory <= 64e6, $"{memory / 1e6:F0} MB");
        var isEvicted = await Polling.UntilAsync(
            async () => (await DescribeAsync(cluster)).GetProperty("bytes").GetInt64() < Bytes / 10,
            TieredCluster.WaitMax
        );
        verdict.Check(
            "local retention frees the disk",
            isEvicted,
            $"{await cluster.Brokers.SumAsync("raftlog_tiering_requests_total{operation=\"put\"")} PUT requests for {mebibytes} MiB"
        );
    }

    private async Task ReadBackAsync(TieredCluster cluster)
    {
        cluster.Proxy.GetLatency = TimeSpan.FromMilliseconds(50);
        var clock = Stopwatch.StartNew();
        CheckRecords(cluster, "evicted records read back equal", _records);
        Target(
            "one reader gets 50 MB/s with 50 ms per GET",
            Rate(clock.Elapsed) >= 50,
            $"{Rate(clock.Elapsed):F0} MB/s, {await cluster.Brokers.SumAsync("raftlog_tiering_requests_total{operation=\"get\"")} GET requests"
        );
        cluster.Proxy.GetLatency = TimeSpan.Zero;
    }

    private async Task AddReplicaAsync(TieredCluster cluster)
    {
        var target = ((await DescribeAsync(cluster)).GetProperty("leader").GetInt32() % 3) + 1;
        var problem = await Reassignment.MoveAsync(cluster.Brokers, Topic, 0, [target]);
        var bytes = new DirectoryInfo(cluster.Brokers.DataDir(target - 1))
            .GetDirectories($"{Topic}-0.*")
            .SelectMany(static folder => folder.GetFiles())
            .Sum(static file => file.Length);
        verdict.Check(
            "a new replica copies under 10 % of the partition",
            problem.Length == 0 && bytes > 0 && bytes < Bytes / 10,
            $"{100.0 * bytes / Bytes:F1} % {problem}"
        );
    }

    /// <summary>Returns the number of records in the topic afterwards.</summary>
    private async Task<int> OutageAsync(TieredCluster cluster)
    {
        cluster.Proxy.Current = StoreProxy.Fault.Down;
        var (count, perSecond) = (_records, _records / 8 / outageSeconds);
        for (var second = 0; second < outageSeconds; second++, count += perSecond)
        {
            Produce(cluster, Topic, count, perSecond);
            Polling.Rest(TimeSpan.FromSeconds(1));
        }

        var causes = "";
        verdict.Check(
            "explain names the outage",
            await Polling.UntilAsync(
                async () =>
                    (
                        causes = (await cluster.CallAsync($"explain/partitions/{Topic}/0"))
                            .GetProperty("causes")
                            .ToString()
                    ).Contains("tiering.endpoint", StringComparison.Ordinal),
                TieredCluster.WaitMax
            ),
            causes
        );
        cluster.Proxy.Current = StoreProxy.Fault.None;
        CheckRecords(cluster, "the outage fails no produce and drops no record", count);
        return count;
    }

    private async Task RestoreAsync(TieredCluster cluster, int records)
    {
        await cluster.CreateTopicAsync("wide", RestoredPartitions, 3);
        Produce(cluster, "wide", 0, 1000);
        var elapsed = await cluster.LoseAndRestoreAsync(await cluster.BackUpAsync());
        Target("100 partitions are restored within a minute", elapsed.TotalMinutes < 1, $"{elapsed.TotalSeconds:F1} s");
        verdict.Check(
            "every restored partition has its records",
            cluster
                .Read("wide", RestoredPartitions)
                .Select(static each => each.Message.Key)
                .Order()
                .SequenceEqual(Enumerable.Range(0, 1000)),
            "1000 records"
        );
        CheckRecords(cluster, "nothing is missing after a backup and a restore", records);
    }

    private void Produce(TieredCluster cluster, string topic, int first, int count)
    {
        using var producer = cluster.NewProducer();
        TieredCluster.Produce(producer, topic, first, count, key => ValueOf(key).ToArray());
    }

    private void CheckRecords(TieredCluster cluster, string claim, int count)
    {
        var equal = cluster
            .Read(Topic, 1)
            .TakeWhile((each, i) => each.Message.Key == i && ValueOf(i).SequenceEqual(each.Message.Value))
            .Count();
        verdict.Check(claim, equal == count, $"{equal} of {count} records");
    }

    private ReadOnlySpan<byte> ValueOf(int key) =>
        _noise.AsSpan((int)(key * 4099L % (_noise.Length - RecordBytes)), RecordBytes);

    private double Rate(TimeSpan elapsed) => Bytes / 1e6 / elapsed.TotalSeconds;

    private void Target(string claim, bool holds, string figure)
    {
        if (mebibytes >= FullMebibytes)
            verdict.Check(claim, holds, figure);
        else
            Console.WriteLine($"  not judged at this size: {claim}: {figure}");
    }
}
