namespace RaftLog.Chaos.Soak;

/// <summary>Creates, uses and deletes a client, a topic, a group and a subject, each time under a new name.</summary>
internal sealed class ChurnWorkload(SoakCluster cluster) : Workload("short-lived topics, groups and subjects work")
{
    private const int Records = 20;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);

    private long _rounds;

    internal override long Sent => Volatile.Read(ref _rounds);

    internal override long Arrived => Sent;

    internal override Task StartAsync()
    {
        RunWriter(RunRoundsAsync);
        return Task.CompletedTask;
    }

    private async Task RunRoundsAsync(CancellationToken stop)
    {
        while (true)
        {
            await Polling.HoldAsync(Step, stop);
            await RunRoundAsync($"churn-{_rounds}");
            Interlocked.Increment(ref _rounds);
        }
    }

    private async Task RunRoundAsync(string name)
    {
        await using var client = cluster.NewClient(name);
        await client.Admin.CreateTopicAsync(new(name) { Partitions = 2, ReplicationFactor = 2 });
        await cluster.RegisterSchemaAsync(name);
        await using (var producer = client.CreateProducer<int, int>())
        {
            for (var number = 0; number < Records; number++)
                await producer.EnqueueAsync(name, number, number);
            await producer.FlushAsync();
        }

        await using (var consumer = client.CreateConsumer<int, int>(new() { GroupId = name, Topics = [name] }))
            await consumer.ReadAsync().Select(static record => record.Value).Distinct().Take(Records).CountAsync();
        await client.Admin.DeleteTopicAsync(name);
        await cluster.DeleteSubjectAsync(name);
    }
}
