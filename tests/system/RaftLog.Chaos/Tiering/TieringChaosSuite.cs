using Confluent.Kafka;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tiering;

/// <summary>
/// Writes transactions to an evicted topic and a compacted topic while brokers are killed, replicas are reassigned, and
/// the object store fails, hangs and returns corrupt bytes. Then checks the records, the bucket, and a restore.
/// </summary>
internal sealed class TieringChaosSuite(
    IReadOnlyList<string> broker,
    string storeProgram,
    int faults,
    int seed,
    Verdict verdict
)
{
    private const int Partitions = 2;
    private const int Keys = 50;

    private readonly List<int> _committed = [];
    private readonly SortedDictionary<int, int> _table = [];
    private volatile bool _isEnding;

    internal async Task RunAsync()
    {
        Console.WriteLine($"tiering-chaos: {faults} faults, seed {seed}");
        using var server = new StoreServer(storeProgram);
        await server.StartAsync();
        using var cluster = new TieredCluster(
            broker,
            server,
            "tiering.uploadInterval=1s",
            "tiering.deleteDelay=1s",
            "topicDefaults.log.cleaner.backoff.ms=500",
            "topicDefaults.segment.ms=1000"
        );
        await cluster.Brokers.StartAllAsync();
        await cluster.CreateTopicAsync("events", Partitions, 3, "local.retention.bytes=0");
        await cluster.CreateTopicAsync(
            "table",
            Partitions,
            3,
            "cleanup.policy=compact",
            "delete.retention.ms=0",
            "min.cleanable.dirty.ratio=0.01"
        );
        await cluster.CreateTopicAsync("deleted", 1, 3);
        var backupId = await cluster.BackUpAsync();
        using (
            var admin = new AdminClientBuilder(
                new AdminClientConfig { BootstrapServers = cluster.Brokers.Bootstrap }
            ).Build()
        )
            await admin.DeleteTopicsAsync(["deleted"]);

        var writing = DedicatedThread.Run(() => Write(cluster));
        await InjectFaultsAsync(cluster);
        _isEnding = true;
        await writing;
        await cluster.BackUpAsync();

        cluster.Proxy.Current = StoreProxy.Fault.Corrupt;
        CheckRecords(cluster, "with corrupt reads");
        cluster.Proxy.Current = StoreProxy.Fault.None;
        var detected = await cluster.Brokers.SumAsync("raftlog_tiering_checksum_failures_total");
        verdict.Check("corrupt reads were detected", detected > 0, $"{detected}");

        List<string> findings = [];
        var isClean = await Polling.UntilAsync(
            async () =>
                (
                    findings = await new BucketAudit(server.Store).RunAsync(
                        await cluster.CallAsync($"backups/{backupId}")
                    )
                ).Count == 0,
            TieredCluster.WaitMax
        );
        verdict.Check(
            "no object is missing, and no orphan outlasts the sweeps",
            isClean,
            string.Join(' ', findings.Take(5))
        );
        await cluster.LoseAndRestoreAsync(backupId);
        CheckRecords(cluster, "after a restore");
        if (verdict.HasFailed)
            cluster.Brokers.KeepWork();
    }

    private async Task InjectFaultsAsync(TieredCluster cluster)
    {
        var random = new Random(seed);
        for (var i = 0; i < faults; i++)
        {
            var victim = random.Next(3);
            cluster.Proxy.Current = (StoreProxy.Fault)((i + 1) % 4);
            Console.WriteLine(
                $"  store: {cluster.Proxy.Current}; broker {victim + 1}: {(i % 3 == 0 ? "killed" : "reassigned")}"
            );
            Polling.Rest(TimeSpan.FromMilliseconds(random.Next(2000)));
            if (i % 3 == 0)
            {
                cluster.Brokers.Kill(victim);
                await cluster.Brokers.StartAsync(victim);
            }
            else if (
                await Reassignment.LeaveAndReturnAsync(
                    cluster.Brokers,
                    i % 3 == 1 ? "events" : "table",
                    random.Next(Partitions),
                    [1, 2, 3],
                    victim + 1
                ) is
                { Length: > 0 } problem
            )
            {
                verdict.Check("the reassignment completes", false, problem);
            }

            cluster.Proxy.Current = StoreProxy.Fault.None;
            Polling.Rest(TimeSpan.FromMilliseconds(1000 + random.Next(2000)));
        }
    }

    private void Write(TieredCluster cluster)
    {
        using var producer = cluster.NewProducer("writer");
        producer.InitTransactions(TieredCluster.WaitMax);
        var random = new Random(seed);
        for (var number = 0; !_isEnding; number++)
        {
            var (key, deletes) = (random.Next(Keys), random.Next(3) == 0);
            producer.BeginTransaction();
            producer.Produce("events", new() { Key = number, Value = new byte[2000] });
            producer.Produce("table", new() { Key = key, Value = deletes ? null : BitConverter.GetBytes(number) });
            producer.Flush(TieredCluster.WaitMax);
            Polling.Rest(TimeSpan.FromMilliseconds(20));
            if (random.Next(4) == 0)
            {
                producer.AbortTransaction(TieredCluster.WaitMax);
                continue;
            }

            producer.CommitTransaction(TieredCluster.WaitMax);
            _committed.Add(number);
            Set(_table, key, deletes ? null : number);
        }
    }

    private static void Set(SortedDictionary<int, int> table, int key, int? value)
    {
        if (value is { } number)
            table[key] = number;
        else
            table.Remove(key);
    }

    private void CheckRecords(TieredCluster cluster, string when)
    {
        var events = cluster.Read("events", Partitions).Select(static each => each.Message.Key).Order().ToList();
        verdict.Check(
            $"exactly the committed records are read {when}",
            events.Count > 0 && events.SequenceEqual(_committed),
            $"{events.Count} of {_committed.Count}"
        );
        SortedDictionary<int, int> table = [];
        foreach (var record in cluster.Read("table", Partitions))
            Set(table, record.Message.Key, record.Message.Value is { } value ? BitConverter.ToInt32(value) : null);
        verdict.Check(
            $"every key has its last value, and no deleted key is back, {when}",
            table.SequenceEqual(_table),
            $"{table.Count} of {_table.Count} keys"
        );
    }
}
