using RaftLog.Client;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using Kafka = Confluent.Kafka;

namespace RaftLog.Chaos.Releases;

/// <summary>Fills an empty cluster with a little of everything that its format level can store.</summary>
internal sealed class SampleData(ClusterAccess cluster, int formatLevel, short replicas)
{
    internal const string Password = "the password of both users";
    internal const string MirrorSource = "primary";

    /// <summary>The delay of the queue's retry, and of its scheduled record.</summary>
    internal static readonly TimeSpan JobDelay = TimeSpan.FromHours(1);

    private const int SegmentBytes = 16 * 1024;
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    private AdminClient Admin => cluster.Client.Admin;

    internal async Task WriteAsync()
    {
        await WriteRecordsAsync();
        await WriteCompactedAsync();
        await Admin.AlterGroupOffsetsAsync("audit", new Dictionary<TopicPartition, long> { [new("orders", 1)] = 77 });
        CommitAsMember("billing", Kafka.GroupProtocol.Classic);
        if (formatLevel >= FormatLevel.Transactions)
        {
            CommitAsMember("shipping", Kafka.GroupProtocol.Consumer);
            await WriteTransactionsAsync();
            await WriteSecurityAsync();
        }

        if (formatLevel >= FormatLevel.Tiering)
        {
            await WriteQueueAsync();
            await WriteSchemasAsync();
            await WriteEvictedAsync();
        }

        if (formatLevel >= FormatLevel.Mirrors)
            await RestoreEvictedAsync();
        if (formatLevel >= FormatLevel.Branches)
            await WriteReplacedAsync();
    }

    /// <summary>Leaves a transaction open. That stops the uploads of its partition, so take a backup first.</summary>
    internal async Task OpenTransactionAsync()
    {
        await CreateAsync("late-transaction", 1);
        await LeaveTransactionOpenAsync("late-transaction");
    }

    /// <summary>
    /// Mirrors two topics and a group, and promotes one topic by force, which aborts its open transaction. Then stops
    /// the mirror, so that nothing needs the source again.
    /// </summary>
    internal async Task MirrorAsync(ClusterAccess source)
    {
        var original = new SampleData(source, formatLevel, replicas: 1);
        await original.CreateAsync("mirrored", 1);
        await original.SendAsync("mirrored", 1, 300);
        var offsets = new Dictionary<TopicPartition, long> { [new("mirrored", 0)] = 123 };
        await original.Admin.AlterGroupOffsetsAsync("readers", offsets);
        await original.CreateAsync("promoted", 1);

        var settings = new { topics = (string[])["mirror*", "promoted"], replicationFactor = replicas };
        await ChangeMirrorAsync("start", new { settings });

        // The mirror stores a group's offsets after the records, and not while a transaction is open.
        await UntilAsync("the mirror", async () => (await Admin.ListGroupOffsetsAsync("readers")).Count > 0);
        await original.LeaveTransactionOpenAsync("promoted");
        await UntilAsync("the copy of the open transaction", async () =>
            (await cluster.ReadAsync("promoted", Isolation.ReadUncommitted)).Count == 2
        );
        await ChangeMirrorAsync("promote", new { topics = (string[])["promoted"], force = true });
        await UntilAsync("the promotion", () => cluster.IsPromotedAsync("promoted"));

        // The segment's roll writes the promotion into a snapshot.
        await SendAsync("promoted", 1, 120);
        await ChangeMirrorAsync("stop", new { });

        Task ChangeMirrorAsync(string change, object request) =>
            UntilAsync($"the mirror's {change}", () => cluster.TryChangeMirrorAsync(change, request));
    }

    /// <summary>Fills a segment of the metadata log, which has 4 MiB, so that the broker writes a snapshot.</summary>
    internal async Task RollMetadataLogAsync()
    {
        await CreateAsync("throttled", 1);
        for (var change = 0; change < 200; change++)
        {
            var value = string.Join(',', Enumerable.Repeat($"0:{change % 2}", 6000));
            var changes = new Dictionary<string, string?> { ["leader.replication.throttled.replicas"] = value };
            await Admin.AlterTopicConfigAsync("throttled", changes);
        }

        await Admin.DeleteTopicAsync("throttled");
    }

    /// <summary>Creates a topic that keeps its records permanently, in small segments.</summary>
    internal Task CreateAsync(string name, int partitions, params (string Name, string Value)[] configs) =>
        CreateAsync(name, partitions, replicas, configs);

    /// <summary>Sends records to each partition in batches of 20. About 100 records fill a segment.</summary>
    internal async Task SendAsync(string topic, int partitions, int count, CompressionCodec codec = default)
    {
        await using var producer = cluster.Client.CreateProducer<string, string>(new() { Compression = codec });
        for (var i = 0; i < count; i++)
        {
            for (var partition = 0; partition < partitions; partition++)
            {
                RecordOptions options = new()
                {
                    Partition = partition,
                    Headers = i % 7 == 0 ? [RecordHeaders.Text("trace", $"{i}"), RecordHeaders.Text("é", null)] : null,
                };
                await producer.EnqueueAsync(topic, $"key-{i % 10}", $"{partition}/{i}".PadRight(150, '.'), options);
            }

            if (i % 20 == 19)
                await producer.FlushAsync();
        }

        await producer.FlushAsync();
    }

    private Task CreateAsync(string name, int partitions, short factor, (string Name, string Value)[] configs)
    {
        var topic = new NewTopic(name) { Partitions = partitions, ReplicationFactor = factor };
        topic.Config["retention.ms"] = "-1";
        topic.Config["segment.bytes"] = $"{SegmentBytes}";
        foreach (var config in configs)
            topic.Config[config.Name] = config.Value;
        return Admin.CreateTopicAsync(topic);
    }

    private async Task WriteRecordsAsync()
    {
        await CreateAsync("orders", 2);
        await SendAsync("orders", 2, 300);
        await Admin.CreatePartitionsAsync("orders", 3);
        await TrimAsync("orders", 150);
        await Admin.AlterTopicConfigAsync(
            "orders",
            new Dictionary<string, string?> { ["max.message.bytes"] = "54321" }
        );

        await CreateAsync("codecs", 1);
        foreach (var codec in Enum.GetValues<CompressionCodec>())
            await SendAsync("codecs", 1, 20, codec);

        await CreateAsync("append.time", 1, ("message.timestamp.type", "LogAppendTime"));
        await SendAsync("append.time", 1, 5);
        await CreateAsync("memory", 1, ("raftlog.durability", "quorum-memory"));
        await SendAsync("memory", 1, 5);

        await CreateAsync("recreated", 2);
        await SendAsync("recreated", 2, 5);
        await Admin.DeleteTopicAsync("recreated");
        await CreateAsync("recreated", 1, Math.Min(replicas, (short)2), []);
        await SendAsync("recreated", 1, 3);
    }

    private async Task WriteCompactedAsync()
    {
        await CreateAsync("compacted", 1, ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.01"));
        await using var producer = cluster.Client.CreateProducer<string, string>();
        await producer.SendAsync("compacted", "deleted", "replaced by a tombstone");
        await producer.SendAsync("compacted", "kept", "written once");
        await producer.SendTombstoneAsync("compacted", "deleted");
        await SendAsync("compacted", 1, 300);
        if (formatLevel < FormatLevel.Transactions)
            return;
        await Admin.AlterBrokerConfigAsync(
            null,
            new Dictionary<string, string?> { ["log.cleaner.backoff.ms"] = "500" }
        );
        await UntilAsync("a compaction", async () => (await cluster.ReadAsync("compacted")).Count < 200);
    }

    private void CommitAsMember(string group, Kafka.GroupProtocol protocol)
    {
        var config = new Kafka.ConsumerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            GroupId = group,
            GroupProtocol = protocol,
            AutoOffsetReset = Kafka.AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        };
        using var consumer = new Kafka.ConsumerBuilder<Kafka.Ignore, Kafka.Ignore>(config).Build();
        consumer.Subscribe("codecs");
        _ = consumer.Consume(StepMax) ?? throw new TimeoutException($"Group {group} received no record.");
        consumer.Commit([new Kafka.TopicPartitionOffset("codecs", 0, 42)]);
        consumer.Close();
    }

    /// <summary>The trim moves the producer's state and the first aborted transactions into a snapshot.</summary>
    private async Task WriteTransactionsAsync()
    {
        await CreateAsync("ledger", 2);
        using var producer = TransactionalProducer("bookkeeper");
        var config = new Kafka.ConsumerConfig { BootstrapServers = cluster.Bootstrap, GroupId = "bookkeepers" };
        using var consumer = new Kafka.ConsumerBuilder<Kafka.Ignore, Kafka.Ignore>(config).Build();
        for (var transaction = 1; transaction <= 9; transaction++)
        {
            producer.BeginTransaction();
            for (var i = 0; i < 40; i++)
            {
                var value = $"transaction {transaction}".PadRight(250, '.');
                producer.Produce(new Kafka.TopicPartition("ledger", i % 2), new() { Value = value });
            }

            producer.Flush(StepMax);
            producer.SendOffsetsToTransaction([new("codecs", 0, transaction)], consumer.ConsumerGroupMetadata, StepMax);
            if (transaction % 3 == 0)
                producer.AbortTransaction(StepMax);
            else
                producer.CommitTransaction(StepMax);
        }

        await TrimAsync("ledger", 110);
    }

    private async Task LeaveTransactionOpenAsync(string topic)
    {
        using var producer = TransactionalProducer("unfinished");
        producer.BeginTransaction();
        await producer.ProduceAsync(topic, new() { Value = "committed" });
        producer.CommitTransaction(StepMax);
        producer.BeginTransaction();
        await producer.ProduceAsync(topic, new() { Value = "never committed" });
    }

    private Kafka.IProducer<Kafka.Null, string> TransactionalProducer(string id)
    {
        var config = new Kafka.ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            TransactionalId = id,
            TransactionTimeoutMs = 900_000,
        };
        var producer = new Kafka.ProducerBuilder<Kafka.Null, string>(config).Build();
        producer.InitTransactions(StepMax);
        return producer;
    }

    private async Task WriteSecurityAsync()
    {
        await Admin.SetUserPasswordAsync("alice", Password, SaslMechanism.ScramSha256);
        await Admin.SetUserPasswordAsync("bob", Password, SaslMechanism.ScramSha512, iterations: 5000);
        AclRule deleted = new("User:carol", AclOperation.All, AclResource.Topic, "*");
        await Admin.CreateAclsAsync([
            new("User:alice", AclOperation.Write, AclResource.Topic, "ord") { Pattern = AclPattern.Prefixed },
            new("User:bob", AclOperation.Read, AclResource.Group, "audit")
            {
                Permission = AclPermission.Deny,
                Host = "192.0.2.7",
            },
            deleted,
        ]);
        await Admin.DeleteAclsAsync([AclFilter.Of(deleted)]);
        await Admin.AlterQuotasAsync(
            new() { User = new("alice"), ClientId = QuotaName.Default },
            new Dictionary<string, double?> { ["consumer_byte_rate"] = 123_456 }
        );
    }

    /// <summary>
    /// Job 2 gets a dead letter, job 4 waits for a retry, job 9 is scheduled, and the rest are accepted.
    /// </summary>
    private async Task WriteQueueAsync()
    {
        await CreateAsync("jobs", 1, ("raftlog.share.scheduling.enable", "true"));
        var reason = formatLevel >= FormatLevel.Mirrors ? "the printer is offline" : null;
        if (formatLevel >= FormatLevel.Mirrors)
        {
            var waits = new Dictionary<string, string?> { ["share.retention.policy"] = "wait" };
            await Admin.AlterTopicConfigAsync("jobs", waits);
        }

        await CreateAsync("dlq.workers", 1, ("errors.deadletterqueue.group.enable", "true"));
        await Admin.AlterGroupConfigAsync(
            "workers",
            new Dictionary<string, string?>
            {
                ["share.auto.offset.reset"] = "earliest",
                ["errors.deadletterqueue.topic.name"] = "dlq.workers",
                ["errors.deadletterqueue.copy.record.enable"] = "true",
            }
        );
        await using var producer = cluster.Client.CreateProducer<string, string>();
        for (var job = 0; job < 9; job++)
            await producer.SendAsync("jobs", "", $"job {job}");
        RecordOptions scheduled = new() { Headers = [RecordHeaders.DeliverAt(DateTimeOffset.UtcNow + JobDelay)] };
        await producer.SendAsync("jobs", "", "job 9", scheduled);

        await using var worker = cluster.Client.CreateShareConsumer<string, string>(
            new() { GroupId = "workers", Topics = ["jobs"] }
        );
        using var timeout = new CancellationTokenSource(StepMax);
        await foreach (var delivery in worker.ReadAsync(timeout.Token).Take(9))
        {
            await (
                delivery.Record.Value switch
                {
                    "job 2" => delivery.RejectAsync(reason),
                    "job 4" => delivery.ReleaseAsync(JobDelay, reason),
                    _ => delivery.AcceptAsync(),
                }
            );
        }

        await UntilAsync("the dead letter", async () => (await cluster.ReadAsync("dlq.workers")).Count > 0);

        // The segment's roll writes the delivery state into a snapshot. These records are scheduled, too.
        for (var job = 10; job < 14; job++)
            await producer.SendAsync("jobs", new string('.', SegmentBytes / 2), $"job {job}", scheduled);
    }

    private async Task WriteSchemasAsync()
    {
        const string Order = """{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}""";
        await RegisterAsync("orders-value", new { schema = Order + "]}" });
        await RegisterAsync("orders-value", new { schema = Order + """,{"name":"n","type":"int","default":1}]}""" });
        await RegisterAsync("jobs-value", new { schemaType = "JSON", schema = """{"type":"string"}""" });
        await RegisterAsync("a", new { schemaType = "PROTOBUF", schema = """syntax = "proto3"; message A {}""" });
        await RegisterAsync(
            "ledger-value",
            new
            {
                schemaType = "PROTOBUF",
                schema = """syntax = "proto3"; import "a.proto"; message B { A a = 1; }""",
                references = new[]
                {
                    new
                    {
                        name = "a.proto",
                        subject = "a",
                        version = 1,
                    },
                },
            }
        );
        if (formatLevel >= FormatLevel.Mirrors)
            await RegisterAsync("c", new { schemaType = "PROTOBUF", schema = """edition = "2026"; message C {}""" });
        var config = JsonContent.Create(new { compatibility = "FULL" });
        await cluster.CallRegistryAsync(HttpMethod.Put, "config/orders-value", config);
        await cluster.CallRegistryAsync(HttpMethod.Delete, "subjects/orders-value/versions/1");

        Task RegisterAsync(string subject, object schema) =>
            cluster.CallRegistryAsync(HttpMethod.Post, $"subjects/{subject}/versions", JsonContent.Create(schema));
    }

    private async Task WriteEvictedAsync()
    {
        await CreateAsync("evicted", 1, ("local.retention.bytes", $"{SegmentBytes}"));
        await SendAsync("evicted", 1, 600);
        await cluster.BackUpAsync();
        await UntilAsync("an eviction", async () =>
        {
            var leader = (await Admin.DescribeTopicAsync("evicted")).Partitions[0].Leader;
            var replicas = (await Admin.DescribeLogDirsAsync(leader)).SelectMany(static folder => folder.Replicas);
            return replicas.Single(static replica => replica.Key.Topic == "evicted").Value.Bytes < 3 * SegmentBytes;
        });
    }

    /// <summary>The restored topic reads the objects in the folder of the topic <c>evicted</c>.</summary>
    private async Task RestoreEvictedAsync()
    {
        await RestoreAsync(new { topic = "evicted", newName = "restored" });
        await SendAsync("restored", 1, 5);
    }

    /// <summary>The offsets are beyond the shared end, so they are valid only together with their branch.</summary>
    private async Task WriteReplacedAsync()
    {
        var offsets = new Dictionary<TopicPartition, long> { [new("replaced", 0)] = 10 };
        await CreateAsync("replaced", 1);
        await SendAsync("replaced", 1, 20);
        await Admin.AlterGroupOffsetsAsync("replayers", offsets);
        await Admin.AlterShareOffsetsAsync("replay-workers", offsets);
        await cluster.BackUpAsync();
        await RestoreAsync(new { topic = "replaced", replace = true });

        await SendAsync("replaced", 1, 20);
        offsets[new("replaced", 0)] = 35;
        await Admin.AlterGroupOffsetsAsync("replayers", offsets);
        await Admin.AlterShareOffsetsAsync("replay-workers", offsets);
    }

    private async Task RestoreAsync(object request)
    {
        var backup = (await cluster.CallAdminApiAsync(HttpMethod.Get, "backups"))["items"]![0]!["id"];
        await cluster.CallAdminApiAsync(
            HttpMethod.Post,
            $"backups/{backup}/restore-topic",
            JsonContent.Create(request)
        );
        await UntilAsync("the restore", cluster.HasFinishedRestoresAsync);
    }

    private Task<IReadOnlyDictionary<int, long>> TrimAsync(string topic, long offset) =>
        Admin.DeleteRecordsAsync(
            topic,
            Position.AtOffsets(new Dictionary<int, long> { [0] = offset }, Position.Earliest)
        );

    private static async Task UntilAsync(string awaited, Func<Task<bool>> holds)
    {
        if (!await Polling.UntilAsync(holds, StepMax))
            throw new TimeoutException($"Waited {StepMax} for {awaited}.");
    }
}
