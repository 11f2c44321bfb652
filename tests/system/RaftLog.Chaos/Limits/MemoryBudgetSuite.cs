using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using RaftLog.Chaos.Clusters;
using RaftLog.Protocol;

namespace RaftLog.Chaos.Limits;

/// <summary>Brokers with a memory budget under 24 greedy producers, 400 stalled fetchers and compaction.</summary>
internal sealed partial class MemoryBudgetSuite(
    IReadOnlyList<string> broker,
    int budgetMiB,
    int brokers,
    Verdict verdict
) : IDisposable
{
    private const string Topic = "greedy";
    private const string Compacted = "compacted";
    private const int Producers = 24;
    private const int StalledFetchers = 400;
    private const int Rounds = 4;
    private const int BatchesInFlight = 8;
    private const int KeysPerBatch = 40_000;

    /// <summary>The runtime's share of the budget.</summary>
    private const long IdleBytesMax = 64 << 20;
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    private readonly ChaosCluster _cluster = new(broker, brokers, $"memory={budgetMiB}MiB", "logging.level=warn");
    private readonly ConcurrentBag<(int Partition, long Offset, byte[] Batch)> _acknowledged = [];

    internal async Task RunAsync()
    {
        await _cluster.StartAllAsync();
        using var view = new ClusterView(_cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Producers, brokers, new() { ["max.message.bytes"] = "4000000" });
        await view.CreateTopicAsync(
            Compacted,
            1,
            brokers,
            new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "8388608" }
        );
        view.WaitUntilWhole(Topic, brokers, WaitMax);
        view.WaitUntilWhole(Compacted, brokers, WaitMax);
        for (var i = 0; i < 60; i++)
            await RawRecords.ProduceAsync(Leaders(view, Compacted)[0], Compacted, [(0, KeyedBatch(i % 50))]);

        await LoadAsync(view);
        var lost = 0;
        foreach (var record in _acknowledged)
            lost += await IsFoundAsync(view, record) ? 0 : 1;
        verdict.Check(
            "no acknowledged record is lost",
            lost == 0 && _acknowledged.Count >= Producers * BatchesInFlight,
            $"{lost} of {_acknowledged.Count}"
        );
        var peaks = PrivateBytes(ProcessUsage.PeakResidentBytes).Select(static bytes => bytes >> 20).ToList();
        verdict.Check(
            $"private memory stays below {budgetMiB} MiB",
            peaks.Max() < budgetMiB,
            $"peaks of {string.Join(", ", peaks)} MiB"
        );
        verdict.Check(
            "memory returns after the burst",
            Polling.Until(() => MostResident() < IdleBytesMax, WaitMax),
            $"{MostResident() >> 20} MiB"
        );
    }

    public void Dispose()
    {
        if (verdict.HasFailed)
            _cluster.KeepWork();
        _cluster.Dispose();
    }

    /// <summary>Produces for some rounds, and then until a compaction has finished under that load.</summary>
    private async Task LoadAsync(ClusterView view)
    {
        using var stalled = new IdleSockets();
        var batches = Enumerable.Range(0, BatchesInFlight).Select(LargeBatch).ToList();
        var clock = Stopwatch.StartNew();
        for (var round = 0; round < Rounds || (clock.Elapsed < WaitMax && !await HasCompactedAsync()); round++)
        {
            var leaders = Leaders(view, Topic);
            var producing = Task.WhenAll(leaders.Select(leader => ProduceAsync(leader.Value, leader.Key, batches)));
            for (var i = 0; round == 1 && i < StalledFetchers; i++)
                stalled.Add(leaders[i % Producers], Fetches(i % Producers));
            await producing;
        }

        verdict.Check(
            "compaction runs under the load",
            await HasCompactedAsync(),
            $"{_acknowledged.Sum(static each => each.Batch.Length / 1e6) / clock.Elapsed.TotalSeconds:F0} MB/s produced"
        );
        verdict.Check(
            "a consumer is served beside the stalled ones",
            await IsFoundAsync(view, _acknowledged.First()),
            $"{StalledFetchers} stalled"
        );
    }

    private async Task ProduceAsync(string leader, int partition, List<byte[]> batches)
    {
        var offsets = await RawRecords.ProduceAsync(leader, Topic, batches.Select(batch => (partition, batch)));
        foreach (var (offset, batch) in offsets.Zip(batches).Where(each => each.First >= 0))
            _acknowledged.Add((partition, offset, batch));
    }

    private Task<bool> IsFoundAsync(ClusterView view, (int Partition, long Offset, byte[] Batch) record) =>
        Polling.UntilAsync(
            async () => await RawRecords.CountFoundAsync(Leaders(view, Topic)[record.Partition], Topic, [record]) == 1,
            WaitMax
        );

    private Dictionary<int, string> Leaders(ClusterView view, string topic) =>
        (
            view.Leaders(topic) ?? throw new TimeoutException("A Metadata request timed out under the load.")
        ).ToDictionary(leader => leader.Key, leader => _cluster.BootstrapOf(Math.Max(0, leader.Value - 1)));

    private async Task<bool> HasCompactedAsync()
    {
        using var http = new HttpClient();
        return KeyMapInUse().IsMatch(await http.GetStringAsync(new Uri(_cluster.AdminOf(0), "metrics")));
    }

    private long MostResident() => PrivateBytes(ProcessUsage.ResidentBytes).Max();

    private IEnumerable<long> PrivateBytes(Func<int, long> resident) =>
        _cluster
            .Running.Select(i => _cluster.ProcessOf(i).Id)
            .Select(id => resident(id) - ProcessUsage.MappedFileBytes(id));

    private static ReadOnlySpan<byte> Fetches(int partition)
    {
        var output = new ArrayBufferWriter<byte>();
        for (var i = 0; i < BatchesInFlight; i++)
            FrameEncoder.WriteRequest(
                output,
                ApiKey.Fetch,
                RawRecords.FetchVersion,
                i,
                "stalled",
                RawRecords.Fetch(Topic, partition, i, 50 << 20)
            );
        return output.WrittenSpan;
    }

    private static byte[] LargeBatch(int seed)
    {
        var value = new byte[seed % 2 == 0 ? 900_000 : 3_000_000];
        new Random(seed).NextBytes(value);
        return RawRecords.Batch([(seed, value)]);
    }

    private static byte[] KeyedBatch(int number) =>
        RawRecords.Batch(Enumerable.Range(number * KeysPerBatch, KeysPerBatch).Select(key => (key, new byte[1])));

    [GeneratedRegex(@"^raftlog_compaction_key_map_bytes [1-9]", RegexOptions.Multiline)]
    private static partial Regex KeyMapInUse();
}
