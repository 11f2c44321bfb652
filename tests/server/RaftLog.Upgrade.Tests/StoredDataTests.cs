using RaftLog.Chaos.Releases;
using RaftLog.Client;
using RaftLog.Protocol;

namespace RaftLog.Upgrade.Tests;

/// <summary>This release opens what each earlier release stored. Never change a fixture to make a test pass.</summary>
public class StoredDataTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Fixtures");

    public static TheoryData<string> Fixtures => new(FixtureNames());

    public static TheoryData<string> FixturesWithBackups =>
        new(FixtureNames().Where(static name => Load(name).FormatLevel >= FormatLevel.Tiering));

    public static TheoryData<string> FixturesWithBranches =>
        new(FixtureNames().Where(static name => Load(name).FormatLevel >= FormatLevel.Branches));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Fixtures))]
    public async Task Stored_data_opens_whole_and_accepts_writes(string name)
    {
        var fixture = Load(name);
        await using var brokers = new FixtureCluster(fixture);
        var cluster = await brokers.StartAsync();

        AssertSame(fixture.Expected, await new Inventory(cluster, fixture.FormatLevel).TakeAsync());
        var producer = Assert.Single((await cluster.Client.Admin.DescribeProducersAsync("orders", Cancel))[0]);
        Assert.Equal(299, producer.LastSequence);

        var appended = await AppendToWritablePartitionsAsync(cluster);
        if (fixture.FormatLevel >= FormatLevel.Mirrors)
            appended.Add(await PromoteMirrorAndAppendAsync(cluster));
        brokers.HasSaslListener = true;
        cluster = await brokers.StartAsync(later: 2 * SampleData.JobDelay);

        if (fixture.FormatLevel >= FormatLevel.Transactions)
        {
            await AssertUsersAuthenticateAsync(brokers.SaslBootstrap);
            await AssertOpenTransactionAbortsAsync(cluster);
        }

        if (fixture.FormatLevel >= FormatLevel.Tiering)
            await AssertQueueContinuesAsync(cluster);
        foreach (var topic in appended.GroupBy(static record => record.Topic))
        {
            var found = (await cluster.ReadAsync(topic.Key)).Where(static record => record.Value == "appended");
            Assert.Equal(topic, found.Select(static r => new RecordMetadata(r.Topic, r.Partition, r.Offset)));
        }
    }

    [Theory]
    [MemberData(nameof(FixturesWithBranches))]
    public async Task Offline_backup_opens_whole_and_aborts_its_open_transaction(string name)
    {
        var fixture = Load(name);
        await using var brokers = new FixtureCluster(fixture, isRollback: true);
        var cluster = await brokers.StartAsync();
        Assert.SkipUnless(brokers.DetectsCopies, "This file system does not report a file's creation time.");

        await Waiting.UntilAsync(async () =>
            (await cluster.Client.Admin.DescribeTransactionAsync("unfinished", Cancel)).State == "CompleteAbort"
        );

        var facts = await new Inventory(cluster, fixture.FormatLevel).TakeAsync();
        AssertSame([.. fixture.Expected.Where(IsUnaffected)], [.. facts.Where(IsUnaffected)]);
        Assert.Equal("committed", Assert.Single(await cluster.ReadAsync("late-transaction")).Value);

        static bool IsUnaffected(string fact) =>
            !fact.StartsWith("transaction unfinished", StringComparison.Ordinal)
            && !fact.Contains(" late-transaction-0 ", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(FixturesWithBackups))]
    public async Task Backup_restores_into_empty_brokers(string name)
    {
        var fixture = Load(name);
        await using var brokers = new FixtureCluster(fixture);
        brokers.DeleteDataDirectories();
        var cluster = await brokers.StartAsync();
        var backups = (await cluster.CallAdminApiAsync(HttpMethod.Get, "backups"))["items"]!.AsArray();
        var id = Assert.Single(backups, static backup => !(bool)backup!["isOwn"]!)!["id"];

        var request = JsonContent.Create(new { keepPositions = true });
        await cluster.CallAdminApiAsync(HttpMethod.Post, $"backups/{id}/restore", request);
        await Waiting.UntilAsync(cluster.HasFinishedRestoresAsync);

        var restored = await new Inventory(cluster, fixture.FormatLevel).TakeAsync();
        AssertSame([.. fixture.Expected.Where(IsBackedUp)], [.. restored.Where(IsBackedUp)]);

        // A restore assigns ids, replicas and producers anew, and makes a mirror's topics ordinary. The topics late-*
        // were written after the backup.
        static bool IsBackedUp(string fact) =>
            fact.Split(' ')[0] is not ("cluster" or "mirror" or "topic" or "producer" or "transaction")
            && !fact.Contains(" late-", StringComparison.Ordinal);
    }

    private static IOrderedEnumerable<string> FixtureNames() =>
        Directory
            .GetFiles(Folder, "*.txt", SearchOption.AllDirectories)
            .Select(static file => Path.ChangeExtension(Path.GetRelativePath(Folder, file), null))
            .Order(StringComparer.Ordinal);

    private static Fixture Load(string name) => Fixture.Load(Path.Combine(Folder, name));

    private static void AssertSame(IReadOnlyList<string> expected, IReadOnlyList<string> actual)
    {
        var difference = Inventory.Difference(expected, actual);
        Assert.True(difference.Count == 0, $"Facts that are missing (-) or new (+):\n{string.Join('\n', difference)}");
    }

    private static async Task<List<RecordMetadata>> AppendToWritablePartitionsAsync(ClusterAccess cluster)
    {
        List<RecordMetadata> appended = [];
        await using var producer = cluster.Client.CreateProducer<string, string>();
        await foreach (var topic in cluster.Client.Admin.ListTopicsAsync(Cancel))
        {
            if (topic.IsInternal || topic.Name.StartsWith('_') || topic.Name == "mirrored")
                continue;
            for (var partition = 0; partition < topic.Partitions; partition++)
                appended.Add(
                    await producer.SendAsync(topic.Name, "new", "appended", new() { Partition = partition }, Cancel)
                );
        }

        return appended;
    }

    private static async Task<RecordMetadata> PromoteMirrorAndAppendAsync(ClusterAccess cluster)
    {
        await using var producer = cluster.Client.CreateProducer<string, string>();
        var rejected = await Assert.ThrowsAnyAsync<RaftLogException>(async () =>
            await producer.SendAsync("mirrored", "new", "too early", ct: Cancel)
        );
        Assert.Equal(ErrorCode.PolicyViolation, rejected.ErrorCode);

        await Waiting.UntilAsync(() => cluster.TryChangeMirrorAsync("promote", new { force = true }));

        // The response confirms the decision. Each partition's leader completes the promotion afterwards.
        await Waiting.UntilAsync(() => cluster.IsPromotedAsync("mirrored"));
        await using var successor = cluster.Client.CreateProducer<string, string>();
        return await successor.SendAsync("mirrored", "new", "appended", ct: Cancel);
    }

    private static async Task AssertUsersAuthenticateAsync(string bootstrap)
    {
        await ConnectAsync("alice", SaslMechanism.ScramSha256, SampleData.Password);
        await ConnectAsync("bob", SaslMechanism.ScramSha512, SampleData.Password);
        await Assert.ThrowsAnyAsync<RaftLogException>(() => ConnectAsync("bob", SaslMechanism.ScramSha512, "wrong"));

        async Task ConnectAsync(string user, SaslMechanism mechanism, string password)
        {
            SaslOptions sasl = new()
            {
                Username = user,
                Mechanism = mechanism,
                Password = password,
            };
            await using var client = new RaftLogClient(
                new RaftLogClientOptions { BootstrapServers = bootstrap, Sasl = sasl }
            );
            await client.ConnectAsync(Cancel);
        }
    }

    private static async Task AssertOpenTransactionAbortsAsync(ClusterAccess cluster)
    {
        await using var successor = cluster.Client.CreateProducer<string, string>(
            new() { TransactionalId = "unfinished" }
        );
        await successor.InitTransactionsAsync(Cancel);

        await Waiting.UntilAsync(async () => (await cluster.ReadAsync("late-transaction")).Count > 1);
        Assert.Equal(
            ["committed", "appended"],
            (await cluster.ReadAsync("late-transaction")).Select(static r => r.Value)
        );
    }

    private static async Task AssertQueueContinuesAsync(ClusterAccess cluster)
    {
        string[] unfinished = ["job 4", "job 9", "job 10", "job 11", "job 12", "job 13", "appended"];
        await using var worker = cluster.Client.CreateShareConsumer<string, string>(
            new() { GroupId = "workers", Topics = ["jobs"] }
        );
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        // A leader change ends the locks, and the new leader delivers those records again.
        var deliveries = await worker
            .ReadAsync(timeout.Token)
            .DistinctBy(static delivery => delivery.Record.Offset)
            .Take(unfinished.Length)
            .ToListAsync(Cancel);

        var ordered = deliveries.OrderBy(static delivery => delivery.Record.Offset).ToList();
        Assert.Equal(unfinished, ordered.Select(static delivery => delivery.Record.Value));
        Assert.Equal(2, ordered[0].DeliveryCount);
    }
}
