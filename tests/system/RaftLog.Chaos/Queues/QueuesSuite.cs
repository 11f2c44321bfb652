using RaftLog.Chaos.Clusters;
using RaftLog.Client;

namespace RaftLog.Chaos.Queues;

/// <summary>
/// Worker processes on three queues. Two queues have 1 % poison records: the first is undisturbed, and in the second
/// brokers and workers are killed and the dead-letter topic is missing. The third has workers of all clients, orderly
/// and forced stops, a record that crashes its worker, and a backlog above <c>retention.bytes</c>.
/// </summary>
internal sealed class QueuesSuite(IReadOnlyList<string> broker, int records, int outageSeconds, Verdict verdict)
{
    private const int Workers = 8;
    private const int Partitions = 3;
    private const int Rounds = 4;
    private const int MixedRecordsMax = 30_000;
    private static readonly TimeSpan ProgressMax = TimeSpan.FromMinutes(1);
    private static readonly (string, string[]) Managed = (".NET", [Programs.Self, QueueWorker.Mode]);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            broker,
            3,
            "groups.group.share.session.timeout.ms=10000",
            "groups.group.share.heartbeat.interval.ms=1000",
            "topicDefaults.log.retention.check.interval.ms=1000"
        );
        await cluster.StartAllAsync();
        await using var client = new RaftLogClient(cluster.Bootstrap);
        await RunAsync(cluster, new TestQueue(client, "undisturbed"), kills: false);
        await RunAsync(cluster, new TestQueue(client, "with-kills"), kills: true);
        await RunMixedAsync(cluster, new TestQueue(client, "mixed"));
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private static Task<bool> UntilProcessedAsync(QueueWorkers workers, int count) =>
        Polling.UntilAsync(
            () =>
            {
                workers.RestartCrashed();
                return Task.FromResult(workers.ProcessedCount > count);
            },
            ProgressMax
        );

    private async Task RunAsync(ChaosCluster cluster, TestQueue queue, bool kills)
    {
        await queue.CreateAsync(Partitions);
        using var workers = new QueueWorkers([.. Enumerable.Repeat(Managed, Workers)], cluster.Bootstrap, queue.Name);
        var outage = Polling.HoldAsync(TimeSpan.FromSeconds(kills ? outageSeconds : 0), default);
        foreach (var (round, numbers) in Enumerable.Range(0, records).Chunk(Math.Max(1, records / Rounds)).Index())
        {
            // The last round's kills interrupt the writing of the dead letters that have piled up.
            if (round == (kills ? Rounds - 1 : 0))
            {
                await outage;
                await queue.CreateDeadLettersAsync();
            }

            var sending = queue.SendAsync(numbers);
            if (kills)
            {
                await UntilProcessedAsync(workers, numbers[numbers.Length / 10]);
                cluster.Kill(round % 3);
                workers.Restart(round, isOrderly: false);
                await cluster.StartAsync(round % 3);
            }

            await sending;
        }

        var isDrained = await queue.UntilAsync(Partitions, static p => p.Lag == 0);
        verdict.Check(
            $"{queue.Name}: the queue drains",
            isDrained && workers.Crashes == 0,
            $"{(kills ? Rounds : 0)} brokers and workers killed, {workers.Crashes} workers crashed"
        );
        await JudgeAsync(queue, workers, [.. Enumerable.Range(0, records)], QueueWorker.IsPoison);
    }

    private async Task RunMixedAsync(ChaosCluster cluster, TestQueue queue)
    {
        List<(string Client, string[])> clients =
        [
            Managed,
            ("librdkafka", [Programs.Self, LibrdkafkaQueueWorker.Mode]),
        ];
        if (JavaPrograms.Compile("JavaQueueWorker", cluster.Work) is { } java)
            clients.Add(("Java", java));
        else
            verdict.Skip("the Java worker", "needs a JDK, and Kafka's folder in RAFTLOG_KAFKA");
        List<int> numbers =
        [
            .. Enumerable.Range(0, Math.Min(records, MixedRecordsMax)).Where(static n => !QueueWorker.IsPoison(n)),
        ];
        numbers.Insert(numbers.Count / 2, QueueWorker.Crash);

        // The first half waits for its workers during several retention checks. Each later part has its own stops.
        var stops = 2 * clients.Count;
        var backlog = numbers.Count / 2 + 100;
        await queue.CreateAsync(
            Partitions,
            ("share.retention.policy", "wait"),
            ("segment.bytes", "4096"),
            ("retention.bytes", "8192")
        );
        await queue.CreateDeadLettersAsync();
        await queue.StartAtBeginningAsync(Partitions);
        foreach (var batch in numbers[..backlog].Chunk(500))
            await queue.SendAsync(batch);
        await Polling.HoldAsync(TimeSpan.FromSeconds(3), default);

        using var workers = new QueueWorkers([.. clients, .. clients], cluster.Bootstrap, queue.Name);
        var (sent, hasClosed) = (backlog, true);
        foreach (var (round, part) in numbers[backlog..].Chunk(((numbers.Count - backlog) / stops) + 1).Index())
        {
            var sending = queue.SendAsync(part);
            await UntilProcessedAsync(workers, round == 0 ? backlog / 10 : sent);
            hasClosed &= workers.Restart(round % clients.Count, isOrderly: round < clients.Count);
            if (round % 2 == 0)
                hasClosed &= await cluster.StopAsync(round % 3) == 0;
            else
                cluster.Kill(round % 3);
            await cluster.StartAsync(round % 3);
            await sending;
            sent += part.Length;
        }

        var isDrained = await queue.UntilAsync(Partitions, static p => p.Lag == 0, workers.RestartCrashed);
        verdict.Check(
            $"{queue.Name}: the queue drains, and orderly stops complete",
            isDrained && hasClosed,
            $"{stops} brokers and {stops} workers stopped, half of them by force; {workers.Crashes} workers crashed"
        );
        var processed = workers.Processed;
        verdict.Check(
            $"{queue.Name}: every client processes records",
            clients.TrueForAll(each => processed.Contains(each.Client)),
            string.Join(", ", clients.Select(each => $"{each.Client} {processed[each.Client].Count()}"))
        );
        verdict.Check(
            $"{queue.Name}: retention deletes the finished records",
            await queue.UntilTrimmedAsync(),
            "in every partition"
        );
        await JudgeAsync(queue, workers, numbers, static number => number == QueueWorker.Crash);
    }

    private async Task JudgeAsync(TestQueue queue, QueueWorkers workers, List<int> sent, Func<int, bool> isPoison)
    {
        var (letters, poison) = (await queue.ReadLettersAsync(), sent.Where(isPoison).ToList());
        List<int> processed = [.. workers.Processed.SelectMany(static numbers => numbers)];
        var (lost, others) = (sent.Except(poison).Except(processed).Count(), letters.Except(poison).Count());
        verdict.Check(
            $"{queue.Name}: every healthy record is processed",
            lost == 0,
            $"{lost} of {sent.Count} lost, {processed.Count - processed.Distinct().Count()} repeated"
        );
        verdict.Check(
            $"{queue.Name}: all poison and nothing else is dead-lettered",
            others == 0 && !poison.Except(letters).Any(),
            $"{letters.Count} letters for {poison.Count} poison records and {others} others"
        );
    }
}
