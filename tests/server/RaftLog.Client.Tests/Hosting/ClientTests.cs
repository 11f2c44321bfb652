using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

public sealed class ClientTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_injected_producer_sends_to_the_configured_cluster_and_flushes_on_shutdown()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        var builder = Application(
            new() { ["RaftLog:BootstrapServers"] = broker.BootstrapServers, ["RaftLog:RequestTimeout"] = "00:00:10" }
        );
        builder
            .Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"))
            .AddProducer<string, string>(static o => o.Linger = TimeSpan.FromMinutes(1)); // longer than the test takes
        using (var host = builder.Build())
        {
            await host.StartAsync(Cancel);
            await host
                .Services.GetRequiredService<Producer<string, string>>()
                .EnqueueAsync("orders", "o-1", "one coffee", ct: Cancel);
            await host.StopAsync(Cancel);
        }

        Assert.Equal(["one coffee"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Each_named_cluster_has_a_client_and_producers_of_its_own()
    {
        await using var eu = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await using var us = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        var builder = Application(new() { ["ConnectionStrings:us"] = us.BootstrapServers });
        builder.Services.AddRaftLog("eu", o => o.BootstrapServers = eu.BootstrapServers).AddProducer<string, string>();
        builder
            .Services.AddRaftLog("us", builder.Configuration.GetSection("ConnectionStrings:us"))
            .AddProducer<string, string>();
        using var host = builder.Build();

        await host
            .Services.GetRequiredKeyedService<Producer<string, string>>("eu")
            .SendAsync("orders", "o-1", "tea", ct: Cancel);
        await host
            .Services.GetRequiredKeyedService<Producer<string, string>>("us")
            .SendAsync("orders", "o-1", "coffee", ct: Cancel);

        Assert.Equal(["tea"], await eu.ReadAsync("orders"));
        Assert.Equal(["coffee"], await us.ReadAsync("orders"));
    }

    [Theory]
    [InlineData(null, "shop")]
    [InlineData("till 3", "till 3")]
    public void The_client_id_defaults_to_the_application_name(string? chosen, string known)
    {
        var builder = new HostApplicationBuilder(
            new HostApplicationBuilderSettings { DisableDefaults = true, ApplicationName = "shop" }
        );
        if (chosen is not null)
            builder.Services.Configure<RaftLogClientOptions>(o => o.ClientId = chosen);
        builder.Services.AddRaftLog(static _ => { });
        using var host = builder.Build();

        Assert.Equal(known, host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value.ClientId);
    }

    [Fact]
    public void The_empty_parents_of_a_test_host_setting_are_ignored()
    {
        var builder = Application(
            new()
            {
                ["RaftLog"] = "",
                ["RaftLog:BootstrapServers"] = "node1:9092",
                ["RaftLog:Tls"] = "",
                ["RaftLog:Tls:ServerName"] = "shop",
            }
        );
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();

        var options = host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value;

        Assert.Equal(("node1:9092", "shop"), (options.BootstrapServers, options.Tls?.ServerName));
    }

    [Fact]
    public async Task All_keys_that_are_wrong_are_named_before_anything_starts()
    {
        var builder = Application(
            new()
            {
                ["RaftLog:BootstrapServer"] = "node1:9092",
                ["RaftLog:RequestTimeout"] = "30",
                ["RaftLog:Tls:Enabled"] = "yes",
                ["RaftLog:Sasl:Mechanism"] = "Scram",
                ["RaftLog:Colour"] = "blue",
            }
        );
        var started = false;
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        builder.Services.AddHostedService(_ => new Starting(() => started = true));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Equal(
            [
                "RaftLog:BootstrapServer: unknown key. Did you mean BootstrapServers?",
                "RaftLog:Colour: unknown key. Valid keys: ClientId, ClientRack, ConnectTimeout, ConnectionIdleMax, TcpKeepAlive, RequestTimeout, CallTimeout, RetryBackoff, RetryBackoffMax, MetadataAgeMax, MemoryBytesMax, BootstrapServers, Tls, Sasl.",
                "RaftLog:RequestTimeout: '30' is not a time span. Write [days.]hours:minutes:seconds, as in 00:00:30.",
                "RaftLog:Sasl:Mechanism: 'Scram' is not a valid mechanism. Write one of ScramSha512, ScramSha256, Plain, OAuthBearer, Gssapi.",
                "RaftLog:Tls:Enabled: 'yes' is neither true nor false.",
            ],
            rejection.Failures.Order()
        );
        Assert.False(started);
    }

    [Theory]
    [InlineData(
        """{ "Tls": "false" }""",
        "RaftLog:Tls: a plain value is not valid here. Write RaftLog:Tls:Enabled, which is true or false."
    )]
    [InlineData(
        """{ "Tls": null }""",
        "RaftLog:Tls: null or {} is not valid here. Write RaftLog:Tls:Enabled, which is true or false."
    )]
    [InlineData(
        """{ "Tls": {} }""",
        "RaftLog:Tls: null or {} is not valid here. Write RaftLog:Tls:Enabled, which is true or false."
    )]
    [InlineData(
        """{ "Sasl": "Plain" }""",
        "RaftLog:Sasl: a plain value is not valid here. Write RaftLog:Sasl:Mechanism and the keys that it needs."
    )]
    [InlineData(
        """{ "Sasl": { "Extensions": "tenant=7" } }""",
        "RaftLog:Sasl:Extensions: a plain value is not valid here. Write RaftLog:Sasl:Extensions:name, with the value to send to the broker."
    )]
    [InlineData(
        """{ "Sasl": { "Extensions": { "tenant": null } } }""",
        "RaftLog:Sasl:Extensions:tenant: has no value. Write one, or leave the key out."
    )]
    [InlineData(
        """{ "Sasl": { "Mechanism": 2 } }""",
        "RaftLog:Sasl:Mechanism: '2' is not a valid mechanism. Write one of ScramSha512, ScramSha256, Plain, OAuthBearer, Gssapi."
    )]
    [InlineData("""{ "ClientId": null }""", "RaftLog:ClientId: has no value. Write one, or leave the key out.")]
    [InlineData("""{ "ClientId": "" }""", "RaftLog:ClientId: has no value. Write one, or leave the key out.")]
    [InlineData(
        """{ "ClientId": ["a", "b"] }""",
        "RaftLog:ClientId: expected a single value, found a list or a section."
    )]
    [InlineData(
        """{ "CallTimeout": "24:00:00" }""",
        "RaftLog:CallTimeout: '24:00:00' is not a time span. Write [days.]hours:minutes:seconds, as in 00:00:30."
    )]
    [InlineData(
        """{ "BootstrapServers": null }""",
        "RaftLog:BootstrapServers: has no value. Write one, or leave the key out."
    )]
    [InlineData(
        """{ "BootstrapServers": ["node1", ""] }""",
        "RaftLog:BootstrapServers:1: has no value. Write one, or leave the key out."
    )]
    [InlineData(
        """{ "BootstrapServers": { "node1": 9092 } }""",
        "RaftLog:BootstrapServers: must be a string or a list of strings. Write node1:9092,node2:9092."
    )]
    public async Task A_misplaced_setting_fails_startup(string section, string fault)
    {
        var builder = Application([]);
        builder.Configuration.AddJsonStream(
            new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "RaftLog": {{section}} }"""))
        );
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Equal([fault], rejection.Failures);
    }

    [Theory]
    [InlineData("""{ "CaFile": "ca.pem" }""", "null", 1)]
    [InlineData("null", """{ "CaFile": "ca.pem" }""", 0)]
    public void Null_does_not_override_an_earlier_config_source_and_logs_a_warning(
        string earlier,
        string later,
        int warnings
    )
    {
        var builder = Application(new() { ["RaftLog:BootstrapServers"] = "node1:9093" });
        foreach (var tls in (string[])[earlier, later])
            builder.Configuration.AddJsonStream(
                new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "RaftLog": { "Tls": {{tls}} } }"""))
            );
        var logs = new RecordingLogs();
        builder.Services.AddSingleton<ILoggerFactory>(logs);
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();

        var options = host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value;

        Assert.Equal("ca.pem", options.Tls?.CaFile);
        Assert.Equal(
            Enumerable.Repeat(
                "RaftLog:Tls: null or {} has no effect: values from earlier configuration sources still apply. Write RaftLog:Tls:Enabled, which is true or false",
                warnings
            ),
            logs.Of(LogLevel.Warning)
        );
    }

    [Fact]
    public void Brokers_may_be_a_list()
    {
        var builder = Application(
            new() { ["RaftLog:BootstrapServers:0"] = "node1:9092", ["RaftLog:BootstrapServers:1"] = "node2:9092" }
        );
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();

        Assert.Equal(
            "node1:9092,node2:9092",
            host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value.BootstrapServers
        );
    }

    [Fact]
    public async Task Conflicting_options_fail_startup()
    {
        var builder = Application(
            new() { ["RaftLog:BootstrapServers"] = "node1:9092", ["RaftLog:Sasl:Mechanism"] = "ScramSha512" }
        );
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Equal("RaftLog: Sasl.Mechanism is ScramSha512, so Sasl.Username must be set.", rejection.Message);
    }

    [Fact]
    public async Task A_missing_config_section_fails_startup_instead_of_using_defaults()
    {
        var builder = Application([]);
        builder.Services.AddRaftLog(builder.Configuration.GetSection("Raftlgo"));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Equal(
            "Raftlgo: the configuration has no such section. Add it with a BootstrapServers.",
            rejection.Message
        );
    }

    [Theory]
    [InlineData("Other:BootstrapServers", "localhost:9092")]
    [InlineData("RaftLog:BootstrapServers", "node1:9092")]
    public void AddRaftLog_without_arguments_reads_an_optional_section(string key, string servers)
    {
        var builder = Application(new() { [key] = "node1:9092" });
        builder.Services.AddRaftLog();
        using var host = builder.Build();

        Assert.Equal(servers, host.Services.GetRequiredService<RaftLogClient>().Options.BootstrapServers);
    }

    [Fact]
    public async Task A_producer_without_a_serializer_fails_startup()
    {
        var builder = Application([]);
        builder.Services.AddRaftLog(static _ => { }).AddProducer<string, Uri>();
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));

        Assert.StartsWith(
            "AddProducer<String, Uri>: There is no default serde for Uri: set ValueSerializer",
            rejection.Message,
            StringComparison.Ordinal
        );
    }

    private static HostApplicationBuilder Application(Dictionary<string, string?> configuration)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(configuration);
        return builder;
    }

    private sealed class Starting(Action start) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            start();
            return Task.CompletedTask;
        }
    }
}
