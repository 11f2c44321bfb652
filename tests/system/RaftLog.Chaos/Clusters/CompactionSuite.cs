using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Produces records and tombstones for more keys than fit in the cleaner's key map. Brokers are killed during
/// compaction and stay down while the others continue. One idempotent producer writes to one partition, so a record's
/// number equals its offset.
/// </summary>
internal sealed class CompactionSuite(IReadOnlyList<string> broker, int records, int keys, int seed, Verdict verdict)
{
    private const string Topic = "latest";
    private const string Pending = "raftlog_compaction_pending_partitions";
    private const int Brokers = 3;
    private const int Stages = (2 * Brokers) + 1;
    private const int ValueBytes = 64;
    private const int Absent = -1;

    /// <summary>The memory allowed in addition to the key map: the runtime, the tail cache and buffers.</summary>
    private const long OtherBytesMax = 512 << 20;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);
    private static readonly HttpClient Http = new();

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Random _random = new(seed);
    private readonly int[] _latest = [.. Enumerable.Repeat(Absent, keys)];

    // Room for half of the keys.
    private readonly long _keyMapBytes = Math.Max(1 << 20, keys * 12L);
    private long _peakBytes;
    private long _peakKeyMapBytes;
    private int _sent;
    private int _acknowledged;

    internal async Task RunAsync()
    {
        Console.WriteLine($"{records} records over {keys} keys, seed {seed}");
        using var cluster = new ChaosCluster(
            broker,
            Brokers,
            "logging.level=info",
            "topicDefaults.log.cleaner.backoff.ms=0",
            $"topicDefaults.log.cleaner.dedupe.buffer.size={_keyMapBytes}"
        );
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(
            Topic,
            1,
            Brokers,
            new()
            {
                ["cleanup.policy"] = "compact",
                ["segment.bytes"] = $"{Math.Max(1 << 20, records * 2L)}",
                ["max.compaction.lag.ms"] = "1000",
                ["delete.retention.ms"] = "500",
            }
        );
        if (!view.WaitUntilWhole(Topic, Brokers, WaitMax))
            throw new TimeoutException($"Not whole: {view.Describe(Topic)}");

        var interrupted = await ProduceUnderFaultsAsync(cluster);
        verdict.Check(
            "every record is acknowledged at its own offset",
            _acknowledged == records,
            $"{_acknowledged} of {records} after {_clock.Elapsed.TotalSeconds:F0} s; {interrupted} of {Brokers + 1} kills met a compaction"
        );
        await JudgeAsync(cluster);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task<int> ProduceUnderFaultsAsync(ChaosCluster cluster)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            EnableIdempotence = true,
            BatchSize = 64 << 10,
            ReconnectBackoffMaxMs = 200,
            DeliveryReportFields = "none",
        };
        using var producer = new ProducerBuilder<int, byte[]?>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
        var interrupted = 0;
        for (var stage = 0; stage < Stages; stage++)
        {
            while (_sent < records * (stage + 1L) / Stages)
                Send(producer);

            // Each broker is down for one stage; after the last stage, all are killed at once.
            var victims = stage + 1 == Stages ? cluster.Running : [stage / 2];
            if (stage % 2 == 0)
            {
                if (
                    await Polling.UntilAsync(
                        async () => await MetricAsync(cluster, victims[0], Pending) > 0,
                        TimeSpan.FromSeconds(2)
                    )
                )
                    interrupted++;
                await NoteMemoryAsync(cluster);
                cluster.Kill(victims);
                if (stage + 1 == Stages)
                    await cluster.StartAllAsync();
            }
            else
            {
                producer.Flush(WaitMax);
                await cluster.StartAsync(victims);
            }
        }

        producer.Flush(WaitMax);
        return interrupted;
    }

    private void Send(IProducer<int, byte[]?> producer)
    {
        const int UnansweredMax = 50_000;
        var (number, key) = (_sent++, _random.Next(keys));
        var isTombstone = _random.Next(10) == 0 && _sent < records;
        _latest[key] = isTombstone ? Absent : number;
        if (number % UnansweredMax == 0)
            producer.Flush(WaitMax);
        producer.Produce(
            new Confluent.Kafka.TopicPartition(Topic, 0),
            new Message<int, byte[]?> { Key = key, Value = isTombstone ? null : ValueOf(number) },
            report =>
            {
                // The client reports no offset for a batch whose response was lost.
                if (!report.Error.IsError && (report.Offset.Value == number || report.Offset.IsSpecial))
                    Interlocked.Increment(ref _acknowledged);
            }
        );
    }

    private async Task JudgeAsync(ChaosCluster cluster)
    {
        var isCompacted = await Polling.UntilAsync(
            async () => await IsIdleAsync(cluster) && Read(cluster).All(IsLatest),
            WaitMax
        );
        var latest = Read(cluster).Count(IsLatest);
        var live = _latest.Count(static offset => offset != Absent);
        verdict.Check("the latest record of each key is there", latest == live, $"{latest} of {live}");
        verdict.Check(
            "no older record and no tombstone is left",
            isCompacted,
            $"after {_clock.Elapsed.TotalSeconds:F0} s"
        );

        var different = 0;
        Polling.Until(
            () => (different = cluster.DataDirs.Select(FingerprintOfBatches).Distinct().Count()) == 1,
            WaitMax
        );
        verdict.Check(
            "all replicas hold the same batches, byte for byte",
            different == 1,
            $"{different} version(s) on {Brokers} brokers"
        );

        await NoteMemoryAsync(cluster);
        verdict.Check(
            "memory stays within its bound",
            _peakKeyMapBytes <= _keyMapBytes && _peakBytes <= _keyMapBytes + OtherBytesMax,
            $"{_peakKeyMapBytes >> 10} of {_keyMapBytes >> 10} KiB for keys, {_peakBytes >> 20} of {(_keyMapBytes + OtherBytesMax) >> 20} MiB resident"
        );
        var failure = cluster
            .Running.SelectMany(i => File.ReadLines(cluster.LogOf(i)))
            .FirstOrDefault(static line =>
                line.Contains("failed on this broker", StringComparison.Ordinal)
                || line.Contains("is corrupt", StringComparison.Ordinal)
                || line.Contains("Corruption detected", StringComparison.Ordinal)
            );
        verdict.Check("no pass failed, and no kill left damage", failure is null, failure ?? "none is logged");
    }

    private bool IsLatest(ConsumeResult<int, byte[]?> record) =>
        record.Offset.Value == _latest[record.Message.Key]
        && record.Message.Value.AsSpan().SequenceEqual(ValueOf((int)record.Offset.Value));

    private static IEnumerable<ConsumeResult<int, byte[]?>> Read(ChaosCluster cluster)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<int, byte[]?>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, 0));
        while (
            (consumer.Consume(WaitMax) ?? throw new TimeoutException("The consumer did not reach the end."))
                is { IsPartitionEOF: false } record
        )
            yield return record;
    }

    private async Task NoteMemoryAsync(ChaosCluster cluster)
    {
        foreach (var i in cluster.Running)
        {
            _peakBytes = Math.Max(_peakBytes, ProcessUsage.PeakResidentBytes(cluster.ProcessOf(i).Id));
            _peakKeyMapBytes = Math.Max(
                _peakKeyMapBytes,
                await MetricAsync(cluster, i, "raftlog_compaction_key_map_bytes")
            );
        }
    }

    private static byte[] ValueOf(int number)
    {
        var value = new byte[ValueBytes];
        BitConverter.TryWriteBytes(value, number);
        return value;
    }

    /// <summary>
    /// Returns a unique fingerprint if the files are unreadable, for example while a segment is being replaced.
    /// </summary>
    private static string FingerprintOfBatches(string dataDir)
    {
        try
        {
            var entries = ReplicaFiles.Read(Directory.GetDirectories(dataDir, $"{Topic}-0*").Single());
            return string.Join(
                ',',
                entries
                    .Where(static entry => entry.Kind == (byte)Primitives.EntryKind.Data)
                    .Select(static entry => entry.Fingerprint)
            );
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            return dataDir;
        }
    }

    private static async Task<bool> IsIdleAsync(ChaosCluster cluster) =>
        (await Task.WhenAll(cluster.Running.Select(i => MetricAsync(cluster, i, Pending)))).Sum() == 0;

    private static async Task<long> MetricAsync(ChaosCluster cluster, int broker, string name)
    {
        var series = (await Http.GetStringAsync(new Uri(cluster.AdminOf(broker), "/metrics"))).Split('\n');
        return (long)
            double.Parse(
                series.Single(line => line.StartsWith(name + " ", StringComparison.Ordinal)).AsSpan(name.Length),
                CultureInfo.InvariantCulture
            );
    }
}
