using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting;
using RaftLog.Protocol;
using RaftLog.Testing;
using Job = RaftLog.Client.ShareDelivery<string, string>;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Queue handlers, and the delays and dead letters that only RaftLog has.</summary>
public sealed class QueueTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly (string, string?)[] DeadLetters =
    [
        ("errors.deadletterqueue.topic.name", "dlq.jobs"),
        ("errors.deadletterqueue.copy.record.enable", "true"),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Virtual_time_skips_an_hour_of_backoff_and_the_last_failure_becomes_a_dead_letter()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Groups = { ["errors.deadletterqueue.auto.create.topics.enable"] = "true" } },
            Ct
        );
        await using var client = await PrepareAsync(
            broker.BootstrapServers,
            [.. DeadLetters, ("share.delivery.count.limit", "2"), ("raftlog.share.retry.backoff.ms", "3600000")]
        );
        await using var worker = await StartAsync(broker.BootstrapServers, static _ =>
            throw new InvalidOperationException("no address")
        );
        await SendAsync(client, "poison", RecordHeaders.Text("trace", "t1"));
        await UntilAsync(client, static p => p.Waiting == 1);

        await broker.Time.AdvanceAsync(Hour);

        var letter = await FirstLetterAsync(client);
        Assert.Equal(("k", "poison"), (letter.Key, letter.Value));
        Assert.Equal(
            ["t1", "jobs", "0", "0", "workers", "2", "Offset delivery count exceeded the threshold."],
            letter.Headers.Take(7).Select(static h => h.GetText())
        );
        Assert.Equal("System.InvalidOperationException: no address", letter.Headers.GetText("__dlq.errors.reason"));
    }

    [Fact]
    public async Task A_stopping_host_waits_for_its_handler_and_accepts_the_record()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var client = await PrepareAsync(broker.BootstrapServers);
        var (begun, finish) = (Channel.CreateUnbounded<Job>(), new TaskCompletionSource());
        await using var worker = await StartAsync(broker.BootstrapServers, job =>
            Task.WhenAll(begun.Writer.WriteAsync(job, Ct).AsTask(), finish.Task)
        );
        await SendAsync(client, "slow");
        await begun.Reader.ReadAsync(Ct);

        var stopping = worker.StopAsync();
        await worker.BeginsToStopAsync();
        finish.SetResult();
        await stopping;

        await UntilAsync(client, static p => p.Lag == 0);
    }

    [Fact]
    public async Task A_worker_without_a_coordinator_is_unhealthy_until_it_has_joined()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var client = await PrepareAsync(broker.BootstrapServers, ("share.delivery.count.limit", "5"));
        broker.Faults.FailNext("ShareGroupHeartbeat", "COORDINATOR_NOT_AVAILABLE", times: 100_000);
        await using var worker = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            static raftLog =>
                raftLog
                    .AddQueueHandler<Worker, string, string>(static o => (o.GroupId, o.Topics) = ("workers", ["jobs"]))
                    .Services.AddSingleton<Func<Job, Task>>(static _ => Task.CompletedTask)
                    .Configure<RaftLogClientOptions>(static o => o.CallTimeout = TimeSpan.FromSeconds(1))
        );

        await Waiting.UntilAsync(async () =>
            (await worker.CheckHealthAsync()).Description?.Contains(
                "COORDINATOR_NOT_AVAILABLE",
                StringComparison.Ordinal
            ) == true
        );
        await broker.Faults.HealAsync();
        await Waiting.UntilAsync(async () => (await worker.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_busy_worker_leaves_the_surplus_of_its_long_polls_to_an_idle_worker()
    {
        await using var cluster = await TestCluster.StartAsync(cancellationToken: Ct);
        await using var client = await PrepareAsync(cluster.BootstrapServers);
        await client.Admin.CreatePartitionsAsync("jobs", 3, Ct);
        var producer = client.CreateProducer<string, string>();
        var busy = client.CreateShareConsumer<string, string>(
            new()
            {
                GroupId = "workers",
                Topics = ["jobs"],
                MaxConcurrency = 1,
            }
        );
        await using var jobs = busy.ReadAsync(Ct).GetAsyncEnumerator(Ct);

        // The consumer has a session with every broker after it has read from every partition.
        await SendToAllAsync();
        for (var i = 0; i < 3 && await jobs.MoveNextAsync(); i++)
            await jobs.Current.AcceptAsync();
        var next = jobs.MoveNextAsync();
        await Waiting.UntilAsync(async () =>
            (await client.Admin.ListShareOffsetsAsync("workers", Ct)).Values.All(static p => p.Lag == 0)
        );
        await SendToAllAsync();
        Assert.True(await next);

        var others = await Consumer(client).ReadAsync(Ct).Take(2).ToListAsync(Ct);

        Assert.Equal([1, 1], others.Select(static job => job.DeliveryCount));

        Task SendToAllAsync() =>
            Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(p => producer.SendAsync("jobs", "k", "job", new() { Partition = p }, Ct).AsTask())
            );
    }

    [Fact]
    public async Task Due_times_and_pending_dead_letters_survive_a_failover()
    {
        await using var cluster = await TestCluster.StartAsync(cancellationToken: Ct);
        await using var client = await PrepareAsync(cluster.BootstrapServers, DeadLetters);
        await SendAsync(client, "scheduled", RecordHeaders.DeliverAt(cluster.Time.GetUtcNow() + (2 * Hour)));
        await SendAsync(client, "released");
        await SendAsync(client, "rejected");
        await using (
            await StartAsync(cluster.BootstrapServers, static job =>
                job.Record.Value == "rejected" ? job.RejectAsync() : job.ReleaseAsync(Hour)
            )
        )
            await UntilAsync(client, static p => p is { Waiting: 2, PendingDeadLetters: 1 });

        // The topic must opt in before the broker writes to it.
        await cluster.CreateTopicAsync("dlq.jobs", cancellationToken: Ct);
        await cluster[await cluster.LeaderOfAsync("jobs", 0, Ct)].CrashAsync();
        await UntilAsync(client, static p => p is { Waiting: 2, PendingDeadLetters: 1 });
        await client.Admin.AlterTopicConfigAsync(
            "dlq.jobs",
            new Dictionary<string, string?> { ["errors.deadletterqueue.group.enable"] = "true" },
            Ct
        );
        await cluster.Time.AdvanceAsync(Hour);

        Assert.Equal("rejected", (await FirstLetterAsync(client)).Value);
        Assert.Equal("released", (await Consumer(client).ReadAsync(Ct).FirstAsync(Ct)).Record.Value);
        await UntilAsync(client, static p => p is { Waiting: 1, Lag: 2 });
    }

    [Fact]
    public async Task Delays_that_are_malformed_or_beyond_retention_are_refused()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var client = await PrepareAsync(broker.BootstrapServers);
        foreach (var time in (string?[])[null, "", "tomorrow", "-1", "2020-01-31T08:00:00", "9000-01-31T08:00:00Z"])
        {
            var refusal = await Assert.ThrowsAsync<RaftLogException>(() =>
                SendAsync(client, "bad", RecordHeaders.Text("raftlog-deliver-at", time))
            );
            Assert.Contains("raftlog-deliver-at header", refusal.Message, StringComparison.Ordinal);
        }

        await SendAsync(client, "past", RecordHeaders.Text("raftlog-deliver-at", "2020-01-31T08:00:00.5+02:00"));
        await SendAsync(client, "other");
        var jobs = await Consumer(client).ReadAsync(Ct).Take(2).ToListAsync(Ct);
        var (released, accepted) = (jobs[0].ReleaseAsync(TimeSpan.FromDays(8)), jobs[1].AcceptAsync());

        Assert.Equal(ErrorCode.PolicyViolation, (await Assert.ThrowsAsync<RaftLogException>(() => released)).ErrorCode);
        Assert.True(await accepted);
    }

    [Fact]
    public async Task A_group_starts_at_the_end_but_reads_added_partitions_from_their_beginning()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["jobs"] = 1 } }, Ct);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await SendAsync(client, "old");
        await using (await StartAsync(broker.BootstrapServers, static job => job.ReleaseAsync(Hour)))
            await UntilAsync(client, static p => p.StartOffset == 1);
        await broker.StopAsync();
        await broker.StartAgainAsync(Ct);
        await broker.Time.AdvanceAsync(Hour);

        await client.Admin.CreatePartitionsAsync("jobs", 2, Ct);
        await client.CreateProducer<string, string>().SendAsync("jobs", "k", "added", new() { Partition = 1 }, Ct);

        Assert.Equal("added", (await Consumer(client).ReadAsync(Ct).FirstAsync(Ct)).Record.Value);
    }

    private static async Task<RaftLogClient> PrepareAsync(string servers, params (string, string?)[] configs)
    {
        var client = new RaftLogClient(servers);
        await client.Admin.AlterGroupConfigAsync(
            "workers",
            configs.Append(("share.auto.offset.reset", "earliest")).ToDictionary(),
            Ct
        );
        await client.Admin.CreateTopicAsync(
            new("jobs") { Partitions = 1, Config = { ["raftlog.share.scheduling.enable"] = "true" } },
            ct: Ct
        );
        return client;
    }

    private static async Task SendAsync(
        RaftLogClient client,
        string value,
        params RaftLog.Records.RecordHeader[] headers
    )
    {
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("jobs", "k", value, new() { Headers = headers }, Ct);
    }

    private static ShareConsumer<string, string> Consumer(RaftLogClient client) =>
        client.CreateShareConsumer<string, string>(new() { GroupId = "workers", Topics = ["jobs"] });

    private static Task<Application> StartAsync(string servers, Func<Job, Task> work) =>
        Application.StartAsync(servers, shutdownTime: null, raftLog =>
            raftLog
                .AddQueueHandler<Worker, string, string>(static o => (o.GroupId, o.Topics) = ("workers", ["jobs"]))
                .Services.AddSingleton(work)
        );

    private static Task UntilAsync(RaftLogClient client, Func<ShareOffset, bool> holds) =>
        Waiting.UntilAsync(async () => (await client.Admin.ListShareOffsetsAsync("workers", Ct)).Values.Any(holds));

    private static async Task<ConsumedRecord<string, string>> FirstLetterAsync(RaftLogClient client)
    {
        await Waiting.UntilAsync(async () =>
            await client.Admin.ListTopicsAsync(Ct).AnyAsync(static topic => topic.Name == "dlq.jobs", Ct)
        );
        return await client
            .CreateReader<string, string>("dlq.jobs")
            .ReadAsync(Position.Earliest, ct: Ct)
            .FirstAsync(Ct);
    }

    private sealed class Worker(Func<Job, Task> work) : IQueueHandler<string, string>
    {
        public ValueTask HandleAsync(Job delivery, CancellationToken ct) => new(work(delivery));
    }
}
