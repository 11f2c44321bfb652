using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using RaftLog.Cli.Tests.Operating;

namespace RaftLog.Cli.Tests.Framework;

/// <summary>
/// Without <c>--admin-url</c>, the CLI asks the brokers. If they do not tell, it tries the default admin port on their
/// host, which may belong to another cluster.
/// </summary>
public class GuessedEndpointTests(LiveCluster live)
{
    private const string Explain = "explain slow --for 100ms";

    [Fact]
    public async Task An_endpoint_of_another_cluster_is_not_used_for_explain_or_bundles()
    {
        await using var other = await LiveCluster.StartAsync(1, isSteady: true);
        var shell = Guessing(await UninformedAsync(other, live), other);

        // Brokers that are slow to identify themselves count as unreachable, and the guessed endpoint is then trusted.
        var rejection = await shell.UntilAsync(Explain, static outcome =>
            !outcome.Error.Contains("Cannot get the cluster id", StringComparison.Ordinal)
        );
        var bundle = await shell.DoAsync("debug bundle --file b.zip");

        rejection.Fails(ExitCode.UsageError, $"{other.AdminUrl}/ belongs to another cluster", "--admin-url");
        Assert.Contains("belongs to another cluster", bundle.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("metrics.txt", FilesOf(shell));
        await shell.DoAsync($"{Explain} --admin-url {other.AdminUrl}");
    }

    [Fact]
    public async Task The_URLs_of_the_shells_cluster_are_not_trusted_for_the_brokers_of_a_profile()
    {
        await using var other = await LiveCluster.StartAsync(1, store: new());
        var shell = other.Administrator();
        await shell.DoAsync($"profile add live -b {live.LoginServers}");
        await shell.DoAsync($"profile add same -b PLAINTEXT://{other.LoginServers}");
        shell.Variables["RAFTLOG_SCHEMA_REGISTRY_URL"] = other.Cluster[1].SchemaRegistryUrl!;

        (await shell.RunAsync("cluster backups --profile live")).Fails(ExitCode.UsageError, "another cluster");
        await shell.DoAsync("cluster backups --profile same");

        const string Warning = "(from RAFTLOG_SCHEMA_REGISTRY_URL) was configured for other brokers";
        Assert.Contains(Warning, (await shell.DoAsync("schema list --profile live")).Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Warning, (await shell.DoAsync("schema list")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_configured_admin_URL_of_another_cluster_is_rejected()
    {
        await using var other = await LiveCluster.StartAsync(1, store: new());
        var shell = live.Administrator();
        await shell.DoAsync($"profile add live -b {live.LoginServers}");

        var withFlags = await shell.RunAsync($"cluster backups -b {live.LoginServers} --admin-url {other.AdminUrl}");
        shell.Variables["RAFTLOG_ADMIN_URL"] = other.AdminUrl;
        var withVariables = await shell.RunAsync("cluster backups");
        shell.Variables.Remove("RAFTLOG_BOOTSTRAP_SERVERS");
        var withProfile = await shell.RunAsync("cluster backups --profile live");

        Assert.All([withFlags, withVariables, withProfile], static outcome =>
            outcome.Fails(ExitCode.UsageError, "another cluster")
        );
    }

    [Fact]
    public async Task A_topic_is_not_replaced_in_one_cluster_with_the_groups_of_another()
    {
        await using var other = await LiveCluster.StartAsync(1, store: new());
        var scene = await RestoreSteps.BackedUpAsync(other);

        var outcome = await live.Administrator()
            .RunAsync($"topic restore {scene.Orders} --replace --yes --admin-url {other.AdminUrl}");

        outcome.Fails(ExitCode.UsageError, "belongs to another cluster");
        Assert.Equal(3, (await RestoreSteps.ListCommitsAsync(other, scene)).Count);
    }

    [Theory]
    [InlineData("http://pod:9644", "http://localhost:9644", "http://localhost:9644/ http://pod:9644/")]
    [InlineData(
        "http://pod:9700",
        "http://localhost:9644",
        "http://localhost:9700/ http://pod:9700/ http://localhost:9644/"
    )]
    [InlineData("https://pod:9644", "http://localhost:9644", "https://pod:9644/ http://localhost:9644/")]
    [InlineData("http://pod:9700", "http://service:9644", "http://pod:9700/ http://service:9644/")]
    [InlineData("http://localhost:9700", "http://service:9644", "http://service:9644/")]
    public void A_local_broker_without_TLS_is_asked_on_loopback_first(
        string advertised,
        string guessed,
        string order
    ) => Assert.Equal(order, string.Join(' ', AdvertisedUrls.Order(new(advertised), [new(guessed)])));

    [Fact]
    public async Task The_advertised_endpoint_is_used()
    {
        var shell = Guessing(live.Administrator(), live);
        shell.UsualAdminPort = new Uri(live.WithoutBroker().Variables["RAFTLOG_ADMIN_URL"]).Port;

        await shell.DoAsync(Explain);
        await shell.DoAsync("debug bundle --file b.zip");

        Assert.Contains("metrics.txt", FilesOf(shell));
    }

    [Theory]
    [InlineData("-o json")]
    [InlineData("-o json --quiet")]
    public async Task Explain_works_while_the_Kafka_port_is_unresponsive(string flags)
    {
        var shell = Guessing(live.Administrator(), live);

        var outcome = await shell.DoAsync(
            $"{Explain} -b {live.WithoutBroker().Variables["RAFTLOG_BOOTSTRAP_SERVERS"]} {flags}"
        );

        Assert.Equal("ProduceExplanation", outcome.Json.GetProperty("kind").GetString());
        Assert.Contains($"Showing the response from {live.AdminUrl}", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_program_at_the_guessed_port_gets_no_password()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var shell = Guessing(await UninformedAsync(live), live);
        shell.UsualAdminPort = ((IPEndPoint)listener.LocalEndpoint).Port;
        var cancellation = TestContext.Current.CancellationToken;

        var outcome = shell.RunAsync(Explain);
        using var connection = await listener.AcceptTcpClientAsync(cancellation);
        using var reader = new StreamReader(connection.GetStream());
        while (await reader.ReadLineAsync(cancellation) is { Length: > 0 } line)
            Assert.DoesNotContain("Authorization", line, StringComparison.Ordinal);
        await connection
            .GetStream()
            .WriteAsync(
                "HTTP/1.1 401 No\r\nWWW-Authenticate: Basic realm=\"other\"\r\nContent-Length: 0\r\n\r\n"u8.ToArray(),
                cancellation
            );

        (await outcome).Fails(ExitCode.NotAuthorized, "HTTP 401");
    }

    [Fact]
    public async Task A_proxy_at_a_configured_URL_gets_the_password_for_the_comparison_of_cluster_ids()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var shell = live.Administrator();
        shell.Variables["RAFTLOG_ADMIN_URL"] = $"http://{listener.LocalEndpoint}";
        var cancellation = TestContext.Current.CancellationToken;

        var outcome = shell.RunAsync($"cluster backups -b PLAINTEXT://{live.LoginServers}");
        using var connection = await listener.AcceptTcpClientAsync(cancellation);
        using var reader = new StreamReader(connection.GetStream());
        List<string> lines = [];
        while (await reader.ReadLineAsync(cancellation) is { Length: > 0 } line)
            lines.Add(line);
        await connection
            .GetStream()
            .WriteAsync("HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), cancellation);
        await outcome;

        Assert.Contains("/overview", lines[0], StringComparison.Ordinal);
        Assert.Contains(lines, static line => line.StartsWith("Authorization: Basic", StringComparison.Ordinal));
    }

    /// <summary>
    /// Adds a user who may describe the clusters, but not read the configs that have the admin URL. Returns that user's
    /// shell for the last cluster.
    /// </summary>
    private static async Task<Shell> UninformedAsync(params LiveCluster[] clusters)
    {
        var user = CliScenario.Unique("uninformed");
        foreach (var cluster in clusters)
        {
            await cluster.Administrator().DoAsync($"user add {user}", LiveCluster.Password);
            await cluster.Administrator().DoAsync($"acl add --user {user} --operation describe --cluster");
            await cluster
                .ShellOf(user, LiveCluster.Password)
                .UntilAsync("acl list", static outcome => outcome.ExitCode == ExitCode.Success);
        }

        return clusters[^1].ShellOf(user, LiveCluster.Password);
    }

    private static Shell Guessing(Shell shell, LiveCluster atUsualPort)
    {
        shell.Variables.Remove("RAFTLOG_ADMIN_URL");
        shell.UsualAdminPort = new Uri(atUsualPort.AdminUrl).Port;
        return shell;
    }

    private static List<string> FilesOf(Shell shell)
    {
        using var zip = ZipFile.OpenRead(Path.Combine(shell.Folder, "b.zip"));
        return [.. zip.Entries.Select(static entry => entry.Name)];
    }
}
