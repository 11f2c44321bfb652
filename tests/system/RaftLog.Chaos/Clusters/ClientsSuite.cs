using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Unmodified kcat, kafka-python and kafkajs processes produce and consume while partition leaders are killed with
/// SIGKILL. No acknowledged record may be lost or reordered, and idempotent producers must not create duplicates.
/// </summary>
internal sealed class ClientsSuite(IReadOnlyList<string> broker, int kills, Verdict verdict)
{
    private const double RecordsPerSecond = 150;
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(180);
    private static readonly string Scripts = Path.Combine(AppContext.BaseDirectory, "Clients");

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 3, "logging.level=info");
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        var clients = new List<Client>();
        try
        {
            foreach (var make in (Func<string, Client?>[])[Kcat, KafkaPython, KafkaJs])
            {
                if (make(cluster.Bootstrap) is not { } client)
                    continue;
                await view.CreateTopicAsync(client.Topic, 1, 3);
                clients.Add(client);
            }

            foreach (var client in clients)
                client.Begin();
            await KillLeadersAsync(cluster, view, clients);
            foreach (var client in clients)
                Judge(cluster, client);
        }
        finally
        {
            foreach (var client in clients)
                client.Dispose();
        }

        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private Client? Kcat(string bootstrap)
    {
        if (Programs.Find("kcat") is not { } kcat)
            return Skip("kcat", "it is not installed");
        const string Topic = "by-kcat";

        // Without -E, kcat exits after losing each connection once, because it keeps only the connections it needs.
        string[] common = ["-E", "-b", bootstrap, "-t", Topic, "-p", "0", "-q"];
        return new Client("kcat", Topic, isIdempotent: true, acknowledges: false)
        {
            Produce = new([
                kcat,
                "-P",
                .. common,
                "-X",
                "enable.idempotence=true",
                "-X",
                "message.timeout.ms=120000",
                "-X",
                "linger.ms=5",
            ]),
            Consume = new([kcat, "-C", .. common, "-o", "beginning", "-u"]),
        };
    }

    private Client? KafkaPython(string bootstrap)
    {
        // Debian's python3-kafka is installed only for the system Python.
        const string Python = "/usr/bin/python3";
        if (new ProcessCommand(Python, "-c", "import kafka").TryRun() is not null)
            return Skip("kafka-python", "python3-kafka is not installed");
        const string Topic = "by-kafka-python";
        return new Client("kafka-python", Topic, isIdempotent: false, acknowledges: true)
        {
            Produce = new([Python, Path.Combine(Scripts, "kafka_python_producer.py"), bootstrap, Topic]),
            Consume = new([Python, Path.Combine(Scripts, "kafka_python_consumer.py"), bootstrap, Topic]),
        };
    }

    private Client? KafkaJs(string bootstrap)
    {
        if (Programs.Find("node") is not { } node)
            return Skip("kafkajs", "Node is not installed");
        if (Environment.GetEnvironmentVariable("NODE_PATH") is not { Length: > 0 })
            return Skip("kafkajs", "NODE_PATH names no folder with kafkajs");
        const string Topic = "by-kafkajs";
        return new Client("kafkajs", Topic, isIdempotent: true, acknowledges: true)
        {
            Produce = new([node, Path.Combine(Scripts, "kafkajs_producer.js"), bootstrap, Topic]),
        };
    }

    private Client? Skip(string client, string why)
    {
        verdict.MissingTool($"{client} under kills of leaders", why);
        return null;
    }

    /// <summary>Kills the leader of each client's partition in turn, while all clients produce.</summary>
    private async Task KillLeadersAsync(ChaosCluster cluster, ClusterView view, List<Client> clients)
    {
        for (var done = 0; done < kills; )
        {
            Polling.Rest(TimeSpan.FromSeconds(1));
            var victim = (view.Leaders(clients[done % clients.Count].Topic)?.GetValueOrDefault(0, -1) ?? -1) - 1;
            if (victim < 0)
                continue;
            cluster.Kill(victim);
            Polling.Until(
                () =>
                    clients.TrueForAll(c =>
                        view.Leaders(c.Topic)?.GetValueOrDefault(0, -1) is { } l && l > 0 && l != victim + 1
                    ),
                RecoveryMax
            );
            await cluster.StartAsync(victim);
            foreach (var client in clients)
                view.WaitUntilWhole(client.Topic, 3, RecoveryMax);
            Console.WriteLine($"  kill {++done} of broker {victim + 1}");
        }
    }

    private void Judge(ChaosCluster cluster, Client client)
    {
        var (producer, records) = (client.Producer, client.EndFeeding());
        var succeeded = producer.WaitForExit(EndMax) && producer.ExitCode == 0;
        verdict.Check(
            $"{client.Name}: the producer ends without an error",
            succeeded,
            producer.HasExited ? producer.Outcome : "it runs still"
        );
        var there = Read(cluster.Bootstrap, client.Topic);
        var first = there.Distinct().ToList();
        HashSet<int> acknowledged = client.Acknowledges
            ? [.. client.Acknowledged.Select(l => int.Parse(l, CultureInfo.InvariantCulture))]
            : [.. succeeded ? Enumerable.Range(0, records) : []];
        var lost = acknowledged.Except(first).Count();
        var doubled = there.Count - first.Count;
        verdict.Check(
            $"{client.Name}: 0 of {acknowledged.Count} acknowledged records are lost",
            lost == 0 && acknowledged.Count == records && records > 0,
            $"{lost} lost"
        );
        verdict.Check($"{client.Name}: 0 are reordered", first.SequenceEqual(first.Order()), $"{first.Count} records");
        if (client.IsIdempotent)
            verdict.Check($"{client.Name}: 0 are doubled", doubled == 0, $"{doubled} doubled");
        else
            Console.WriteLine($"  {client.Name} is not idempotent: {doubled} records are there twice");
        if (client.Consumer is not { } consumer)
            return;

        Polling.Until(() => consumer.HasExited || client.Consumed.Count >= there.Count, EndMax);
        var read = client.Consumed.Select(l => int.Parse(l, CultureInfo.InvariantCulture)).ToList();
        verdict.Check(
            $"{client.Name}: the consumer reads everything once, in order",
            there.SequenceEqual(read),
            $"{read.Count} of {there.Count} records"
        );
    }

    private static List<int> Read(string bootstrap, string topic)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = bootstrap,
                GroupId = "unused",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
            }
        ).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        var read = new List<int>();
        while (true)
        {
            var result = consumer.Consume(RecoveryMax)
                ?? throw new TimeoutException($"Nothing could be read from {topic}.");
            if (result.IsPartitionEOF)
                return read;
            read.Add(int.Parse(result.Message.Value, CultureInfo.InvariantCulture));
        }
    }

    /// <summary>One client library's producer, and its consumer if that works without a consumer group.</summary>
    private sealed class Client(string name, string topic, bool isIdempotent, bool acknowledges) : IDisposable
    {
        private readonly CancellationTokenSource _enough = new();
        private Task<int>? _feeding;

        internal string Name => name;

        internal string Topic => topic;

        internal bool IsIdempotent => isIdempotent;

        /// <summary>
        /// True if the producer prints each acknowledgement. Otherwise a successful exit acknowledges all records.
        /// </summary>
        internal bool Acknowledges => acknowledges;

        internal required ProcessCommand Produce { get; init; }

        internal ProcessCommand? Consume { get; init; }

        internal ChildProcess Producer
        {
            get => field ?? throw new InvalidOperationException($"{name} has not begun.");
            private set;
        }

        internal ChildProcess? Consumer { get; private set; }

        internal ConcurrentQueue<string> Acknowledged { get; } = [];

        internal ConcurrentQueue<string> Consumed { get; } = [];

        internal void Begin()
        {
            Producer = Produce.Start(Acknowledged.Enqueue);
            Consumer = Consume?.Start(Consumed.Enqueue);
            _feeding = DedicatedThread.Run(Feed);
        }

        /// <summary>Stops the input and returns the number of records passed to the producer.</summary>
        internal int EndFeeding()
        {
            _enough.Cancel();
            return _feeding?.Result ?? 0;
        }

        public void Dispose()
        {
            if (_feeding is null)
                return;
            Producer.Kill();
            EndFeeding();
            Producer.Dispose();
            Consumer?.Dispose();
            _enough.Dispose();
        }

        /// <summary>Writes consecutive numbers as lines to the producer's stdin, and returns their count.</summary>
        private int Feed()
        {
            var number = 0;
            try
            {
                for (var clock = Stopwatch.StartNew(); !_enough.IsCancellationRequested; number++)
                {
                    Polling.Pace(clock, number, RecordsPerSecond);
                    Producer.Input.WriteLine(number);
                }

                Producer.Input.Close();
            }
            catch (IOException)
            {
                // The producer exited; its exit code gives the reason.
            }

            return number;
        }
    }
}
