using System.Text.Json;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Growth;

/// <summary>One kind of state that grows in a cluster.</summary>
/// <param name="Name">The plural, as the command line and the table have it.</param>
/// <param name="Size">The smaller of the two measured counts.</param>
/// <param name="AddAsync">Adds the step with this number, starting at 0.</param>
/// <param name="List">The CLI command that lists the state.</param>
/// <param name="DeleteOne">The CLI command that deletes one item; null if there is none.</param>
internal sealed record Subject(string Name, int Size, Func<Cluster, int, Task> AddAsync, string List, string? DeleteOne)
{
    private const string Topic = "grown";

    internal static IReadOnlyList<Subject> All { get; } =
    [
        new("segments", 500, AddSegmentAsync, $"topic describe {Topic}", $"topic trim {Topic} --before @1 --yes")
        {
            Concurrency = 1,
            Setup = $"topic create {Topic} -p 1 --config segment.ms=1 --config retention.ms=-1",
        },
        new(
            "topics",
            300,
            static (cluster, i) => cluster.Admin.CreateTopicAsync(new($"topic-{i}")),
            "topic list",
            "topic delete topic-0 --yes"
        ),
        new(
            "partitions",
            300,
            static (cluster, i) => cluster.Admin.CreatePartitionsAsync(Topic, 1 + (100 * (i + 1))),
            $"topic describe {Topic}",
            null
        )
        {
            ItemsPerStep = 100,
            Concurrency = 1,
            Setup = $"topic create {Topic} -p 1",
        },
        new("groups", 2000, CommitOffsets(1), "group list", "group delete group-0 --yes")
        {
            Setup = $"topic create {Topic} -p 1",
        },
        new("offsets", 50_000, CommitOffsets(200), "group list", "group delete group-0 --yes")
        {
            ItemsPerStep = 200,
            Setup = $"topic create {Topic} -p 200",
        },
        new(
            "share-groups",
            100,
            static (cluster, i) => cluster.Admin.AlterShareOffsetsAsync($"group-{i}", OffsetsIn(10)),
            "queue list",
            "group delete group-0 --yes"
        )
        {
            Setup = $"topic create {Topic} -p 10",
        },
        new("producers", 2000, AddProducerAsync, $"topic describe {Topic}", null)
        {
            Setup = $"topic create {Topic} -p 1",
        },
        new("transactional-ids", 2000, AddTransactionalIdAsync, "txn list", null),
        new("acls", 5000, AddAclsAsync, "acl list", "acl remove --user user-0 --topic topic-0 --yes")
        {
            ItemsPerStep = 100,
            Settings = ["security.authorizer=acl", "security.superUsers=User:ANONYMOUS"],
        },
        new("schemas", 500, AddSchemaAsync, "schema list", "schema delete subject-0 --yes")
        {
            Settings = [$"schemaRegistry.port={Cluster.PortPlaceholder}"],
        },
        new("backups", 10, AddBackupAsync, "cluster backups", null)
        {
            Concurrency = 1,
            Settings = [$"tiering.url=file://{Cluster.FolderPlaceholder}/bucket"],
        },
        new("brokers", 3, AddPartitionsOfBrokerAsync, "cluster health", null) { BrokersAt = static size => size },
    ];

    /// <summary>Further <c>--set</c> values of the brokers.</summary>
    internal string[] Settings { get; init; } = [];

    internal Func<int, int> BrokersAt { get; init; } = static _ => 3;

    private string? Setup { get; init; }

    private int ItemsPerStep { get; init; } = 1;

    private int Concurrency { get; init; } = 32;

    internal async Task FillAsync(Cluster cluster, int size)
    {
        if (Setup is not null)
            await cluster.RunAsync(Setup);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Concurrency };
        await Parallel.ForAsync(0, size / ItemsPerStep, options, async (step, _) => await AddAsync(cluster, step));
    }

    private static Dictionary<TopicPartition, long> OffsetsIn(int partitions) =>
        Enumerable.Range(0, partitions).ToDictionary(static index => new TopicPartition(Topic, index), static _ => 0L);

    private static Func<Cluster, int, Task> CommitOffsets(int partitions) =>
        (cluster, i) => cluster.Admin.AlterGroupOffsetsAsync($"group-{i}", OffsetsIn(partitions));

    /// <summary>A record starts a segment if it is more than <c>segment.ms</c> newer than the previous one.</summary>
    private static async Task AddSegmentAsync(Cluster cluster, int number)
    {
        await cluster.Producer.SendAsync(Topic, "key", $"{number}");
        await Task.Delay(2);
    }

    private static async Task AddProducerAsync(Cluster cluster, int number)
    {
        await using var producer = cluster.Client.CreateProducer<string, string>();
        await producer.SendAsync(Topic, "key", $"{number}");
    }

    private static async Task AddTransactionalIdAsync(Cluster cluster, int number)
    {
        await using var producer = cluster.Client.CreateProducer<string, string>(
            new() { TransactionalId = $"producer-{number}" }
        );
        await (await producer.BeginTransactionAsync()).CommitAsync();
    }

    private static Task AddAclsAsync(Cluster cluster, int step) =>
        cluster.Admin.CreateAclsAsync([
            .. Enumerable
                .Range(step * 100, 100)
                .Select(static i => new AclRule($"User:user-{i}", AclOperation.Read, AclResource.Topic, $"topic-{i}")),
        ]);

    private static async Task AddSchemaAsync(Cluster cluster, int number)
    {
        var schema = JsonSerializer.Serialize(
            new
            {
                type = "record",
                name = $"Event{number}",
                fields = new[] { new { name = "id", type = "long" } },
            }
        );
        var url = new Uri(cluster.RegistryUrl, $"subjects/subject-{number}/versions");
        using var response = await Cluster.Http.PostAsJsonAsync(url, new { schema });
        response.EnsureSuccessStatusCode();
    }

    /// <summary>The backup keeps the metadata and the objects of each deleted topic.</summary>
    private static async Task AddBackupAsync(Cluster cluster, int number)
    {
        await cluster.Admin.CreateTopicAsync(new($"topic-{number}"));
        await cluster.Producer.SendAsync($"topic-{number}", "key", "value");
        await cluster.RunAsync("cluster backup --quick");
        await cluster.Admin.DeleteTopicAsync($"topic-{number}");
    }

    /// <summary>Gives each broker 99 replicas.</summary>
    private static Task AddPartitionsOfBrokerAsync(Cluster cluster, int number) =>
        cluster.Admin.CreateTopicAsync(new($"topic-{number}") { Partitions = 33 });
}
