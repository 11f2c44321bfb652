using System.Globalization;
using RaftLog.Chaos.Clusters;
using RaftLog.Client;

namespace RaftLog.Chaos.Queues;

/// <summary>
/// Eight worker processes on a queue with 1 % poison records: first undisturbed, and then while brokers and workers are
/// killed and the dead-letter topic is missing.
/// </summary>
internal sealed class QueuesSuite(IReadOnlyList<string> broker, int records, int outageSeconds, Verdict verdict)
{
    private const int Workers = 8;
    private const int Partitions = 3;
    private const int Rounds = 4;

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            broker,
            3,
            "groups.group.share.session.timeout.ms=10000",
            "groups.group.share.heartbeat.interval.ms=1000"
        );
        await cluster.StartAllAsync();
        await using var client = new RaftLogClient(cluster.Bootstrap);
        await RunAsync(cluster, client, new TestQueue(client, "undisturbed"), kills: false);
        await RunAsync(cluster, client, new TestQueue(client, "with-kills"), kills: true);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task RunAsync(ChaosCluster cluster, RaftLogClient client, TestQueue queue, bool kills)
    {
        await queue.CreateAsync(Partitions);
        List<ClientProcess> workers = [.. Enumerable.Range(0, Workers).Select(_ => StartWorker())];
        var killed = 0;
        try
        {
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
                    await Polling.UntilAsync(
                        () => Task.FromResult(workers.Sum(static w => w.Lines.Count) > numbers[numbers.Length / 10]),
                        TimeSpan.FromMinutes(1)
                    );
                    cluster.Kill(round % 3);
                    workers[killed++].Dispose();
                    workers.Add(StartWorker());
                    await cluster.StartAsync(round % 3);
                }

                await sending;
            }

            verdict.Check(
                $"{queue.Name}: the queue drains",
                await queue.UntilAsync(Partitions, static p => p.Lag == 0),
                $"{killed} brokers and {killed} workers killed"
            );
        }
        finally
        {
            workers[killed..].ForEach(static worker => worker.Dispose());
        }

        var letters = await client
            .CreateReader<int, int>(queue.DeadLetters)
            .ReadAsync(Position.Earliest, Position.End)
            .Select(static letter => letter.Value)
            .ToListAsync();
        Judge(
            queue.Name,
            [
                .. workers
                    .SelectMany(static w => w.Lines)
                    .Select(static line => int.Parse(line, CultureInfo.InvariantCulture)),
            ],
            letters,
            kills
        );

        ClientProcess StartWorker() =>
            ClientProcess.Start(Programs.Self, [QueueWorker.Mode, cluster.Bootstrap, queue.Name]);
    }

    private void Judge(string name, List<int> processed, List<int> letters, bool kills)
    {
        var poison = Enumerable.Range(0, records).Where(QueueWorker.IsPoison).ToList();
        var (lost, others) = (
            Enumerable.Range(0, records).Except(processed).Except(letters).Count(),
            letters.Except(poison).Count()
        );
        verdict.Check(
            $"{name}: every record is processed or dead-lettered",
            lost == 0,
            $"{lost} of {records} lost, {processed.Count - processed.Distinct().Count()} repeated"
        );
        verdict.Check(
            $"{name}: all poison is dead-lettered",
            !poison.Except(letters).Any(),
            $"{letters.Count} letters for {poison.Count} poison records and {others} others"
        );
        if (!kills)
            verdict.Check($"{name}: nothing else is dead-lettered", others == 0, $"{others} others");
    }
}
