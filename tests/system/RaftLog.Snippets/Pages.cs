using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Client;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Snippets.Outbox;
using RaftLog.Testing;

namespace RaftLog.Snippets;

/// <summary>
/// Declares the context of each page. The snippets of any other page get the plain <see cref="Context"/>.
/// </summary>
internal static class Pages
{
    internal static Context ContextOf(Snippet snippet)
    {
        var context = snippet.Page switch
        {
            "clients/RaftLog.Aspire.Hosting/README.md" => new AspirePage(),
            "clients/RaftLog.Broker.Hosting/README.md" => new BrokerHostingPage(),
            "clients/RaftLog.Client/README.md" => new ClientPage(),
            "clients/RaftLog.Client.EntityFrameworkCore/README.md" => new OutboxPage(),
            "clients/RaftLog.Client.Hosting/README.md" => new HostingPage(),
            "clients/RaftLog.Client.SchemaRegistry/README.md"
            or "clients/RaftLog.Client.SchemaRegistry.Json/README.md" => new HostPage(),
            "clients/RaftLog.Client.SchemaRegistry.Avro/README.md"
            or "clients/RaftLog.Client.SchemaRegistry.Protobuf/README.md" => new SerializerPage(),
            "clients/RaftLog.Testing/README.md" => new TestingPage(),
            "docs/clients/from-confluent-kafka.md" => new ConfluentPage(),
            "docs/concepts/queues.md" => new QueuesPage(),
            _ => new Context(),
        };
        context.Snippet = snippet;
        return context;
    }

    /// <summary>True for a program that needs a project of its own. The named script builds and runs it.</summary>
    internal static bool HasOwnSuite(Snippet snippet) =>
        snippet switch
        {
            // tests/system/programs/install.sh
            { Page: "clients/RaftLog.Aspire.Hosting/README.md", Ordinal: 0 } => true,
            { Page: "clients/RaftLog.Client.EntityFrameworkCore/README.md", Ordinal: 0 } => true,

            // tests/system/programs/wolverine.sh
            { Page: "docs/clients/wolverine-outbox.md", Ordinal: 0 } => true,
            _ => false,
        };
}

public class HostPage : Context
{
    protected HostApplicationBuilder builder => field ??= Host.CreateApplicationBuilder(args);
}

public class AspirePage : HostPage
{
    internal override string Settings => $$"""{ "ConnectionStrings": { "kafka": "{{DefaultServers}}" } }""";
}

public class BrokerHostingPage : HostPage
{
    internal override bool NeedsBroker => false;
}

public class HostingPage : HostPage
{
    internal override bool IsEndless => true;

    internal override string Settings =>
        Snippet.Section == "Several clusters"
            ? $$"""{ "RaftLog": { "Eu": "{{DefaultServers}}", "Us": "{{DefaultServers}}" } }"""
            : base.Settings;

    protected HandlerOptions<string, string> o { get; } = new();

    internal override Task ArrangeAsync() =>
        Snippet.IsProgram
            ? ProduceAsync("greetings", "en", "hello", "goodbye")
            : ProduceAsync("orders", "o-1", "one coffee");
}

public class OutboxPage : HostPage
{
    internal override string Usings =>
        "Microsoft.EntityFrameworkCore RaftLog.Client.EntityFrameworkCore RaftLog.Snippets.Outbox";

    // ArrangeAsync sets this before a fragment runs.
    protected Shop shop { get; private set; } = null!;

    protected Order order { get; } = new() { Item = "tea" };

    internal override async Task ArrangeAsync()
    {
        // A pooled connection would still have the file of the previous snippet, which had the same relative path.
        SqliteConnection.ClearAllPools();
        builder.Services.AddDbContext<Shop>(static o => o.UseSqlite("Data Source=shop.db"));
        var services = new ServiceCollection()
            .AddLogging()
            .AddDbContext<Shop>(static o => o.UseSqlite("Data Source=shop.db"));
        services.AddRaftLog().AddOutbox<Shop>();
        shop = Own(services.BuildServiceProvider()).GetRequiredService<Shop>();
        await shop.Database.EnsureCreatedAsync(ct);
        shop.Add(order);
        await shop.SaveChangesAsync(ct);
    }
}

public class ClientPage : Context
{
    internal override bool IsEndless => true;

    protected static string servers => DefaultServers;

    protected static string password => "password";

    protected static string secret => "secret";

    protected static ILoggerFactory loggerFactory => NullLoggerFactory.Instance;

    protected RaftLogClient client => Cluster;

    protected Producer<string, string> producer =>
        field ??= Own(
            client.CreateProducer<string, string>(new() { TransactionalId = IsTransactional ? "billing-1" : null })
        );

    protected Consumer<string, string> consumer =>
        field ??= Own(
            client.CreateConsumer<string, string>(
                new()
                {
                    GroupId = "billing",
                    Topics = ["orders"],
                    AckMode = IsTransactional ? AckMode.Transactional : AckMode.OnNext,
                }
            )
        );

    protected Reader<string, string> reader => field ??= Own(client.CreateReader<string, string>("greetings"));

    protected Dictionary<int, long> next { get; } = [];

    private bool IsTransactional => Snippet.Section == "Transactions";

    internal override async Task ArrangeAsync()
    {
        if (Snippet.IsProgram)
            return;
        await ProduceAsync("greetings", "en", "hello", "goodbye");
        await ProduceAsync("orders", "o-1", "one coffee");
    }

    protected static Task BillAsync(string? order, CancellationToken token) =>
        Console.Out.WriteLineAsync(order.AsMemory(), token);

    protected static Task SaveAsync(IReadOnlyList<ConsumedRecord<string, string>> batch, CancellationToken token) =>
        Console.Out.WriteLineAsync($"{batch.Count} records".AsMemory(), token);

    public sealed record Order(string Item, int Quantity);
}

public class SerializerPage : Context
{
    internal override string Usings => "Google.Protobuf.WellKnownTypes";

    protected static SchemaRegistryClient registry { get; } = new("http://localhost:8081");
}

public class TestingPage : Context
{
    internal override string Usings => "RaftLog.Testing";

    // ArrangeAsync sets these before a fragment runs.
    protected EmbeddedBroker broker { get; private set; } = null!;

    protected Producer<string, string> producer { get; private set; } = null!;

    internal override async Task ArrangeAsync()
    {
        broker = Own(await EmbeddedBroker.StartAsync(cancellationToken: ct));
        producer = Own(Own(new RaftLogClient(broker.BootstrapServers)).CreateProducer<string, string>());
    }
}

public class ConfluentPage : Context
{
    internal override string Usings => "Confluent.Kafka";

    protected static string servers => DefaultServers;

    protected RaftLogClient client => Cluster;

    internal override Task ArrangeAsync() => ProduceAsync("orders", "o-1", "one coffee");

    protected static Task BillAsync(string? order) => Console.Out.WriteLineAsync(order);
}

public class QueuesPage : Context
{
    internal override bool IsEndless => true;

    internal override string[] Output => ["Welcome"];

    internal override async Task ArrangeAsync()
    {
        await Cluster.Admin.AlterGroupConfigAsync(
            "mailers",
            new Dictionary<string, string?> { ["share.auto.offset.reset"] = "earliest" },
            ct: ct
        );
        await ProduceAsync("mails", "m-1", Output);
    }
}
