using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RaftLog.Broker.Hosting;
using RaftLog.Server;
using RaftLog.Server.Configuration;

namespace RaftLog.Client.Tests.BrokerHosting;

public sealed class BrokerTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-hosting");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_broker_is_available_during_start_and_stop_of_services_registered_before_it()
    {
        for (var run = 0; run < 2; run++)
        {
            var builder = Application(Section(_folder.FullName));
            builder.Services.AddHostedService<BrokerDependentService>();
            builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Broker"));
            using var host = builder.Build();
            await host.StartAsync(Cancel);
            await host.StopAsync(Cancel);
        }

        // The records survive an application restart.
        var last = Application(Section(_folder.FullName));
        last.Services.AddRaftLogBroker(last.Configuration.GetSection("Broker"));
        using var reading = last.Build();
        await reading.StartAsync(Cancel);
        await using var client = new RaftLogClient(
            reading.Services.GetRequiredService<RaftLogBroker>().BootstrapServers
        );
        await using var reader = client.CreateReader<string, string>("diary");
        var lines = await reader
            .ReadAsync(Position.Earliest, until: Position.End, Cancel)
            .Select(static r => r.Value)
            .ToListAsync(Cancel);
        Assert.Equal(["starts", "stops", "starts", "stops"], lines);
    }

    [Fact]
    public async Task Disposing_a_running_host_is_no_failure_of_the_broker()
    {
        var builder = Application([]);
        builder.Services.AddRaftLogBroker(InMemory);
        BackgroundService service;
        using (var host = builder.Build())
        {
            await host.StartAsync(Cancel);
            service = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single();
            await new BrokerDependentService(host.Services.GetRequiredService<RaftLogBroker>()).StartAsync(Cancel);
        }

        // The host has started the service.
        Assert.Null(await Record.ExceptionAsync(() => service.ExecuteTask!));
    }

    [Fact]
    public async Task The_health_check_follows_the_broker()
    {
        var builder = Application([]);
        builder.Services.AddRaftLogBroker(InMemory).AddHealthCheck("ready");
        using var host = builder.Build();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal((HealthStatus.Unhealthy, "The broker has not started yet."), await CheckAsync());

        await host.StartAsync(Cancel);
        var address = host.Services.GetRequiredService<RaftLogBroker>().BootstrapServers;
        Assert.Equal((HealthStatus.Healthy, $"The broker serves clients at {address}."), await CheckAsync());

        await host.StopAsync(Cancel);
        Assert.Equal((HealthStatus.Unhealthy, "The broker is stopping."), await CheckAsync());

        async Task<(HealthStatus Status, string? Description)> CheckAsync()
        {
            var entry = (await health.CheckHealthAsync(static c => c.Tags.Contains("ready"), Cancel)).Entries[
                "raftlog-broker"
            ];
            return (entry.Status, entry.Description);
        }
    }

    [Fact]
    public async Task All_keys_that_are_wrong_are_named_before_anything_starts()
    {
        var builder = Application(
            new()
            {
                ["Broker:Node:DataDri"] = "data",
                ["Broker:Listeners:0:Port"] = "many",
                ["Broker:TopicDefaults:retention.ms"] = "soon",
                ["Broker:Logging:Level"] = "debug",
            }
        );
        builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Broker"));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Collection(
            rejection.Failures.Order(),
            static f =>
                Assert.StartsWith(
                    "Broker:Listeners:0:Port: listeners.0.port: 'many' is not a whole number",
                    f,
                    StringComparison.Ordinal
                ),
            static f =>
                Assert.StartsWith(
                    "Broker:Logging: the broker writes to the application's log.",
                    f,
                    StringComparison.Ordinal
                ),
            static f =>
                Assert.StartsWith(
                    "Broker:Node:DataDri: node.datadri: unknown key; did you mean 'dataDir'",
                    f,
                    StringComparison.Ordinal
                ),
            static f =>
                Assert.StartsWith(
                    "Broker:TopicDefaults:retention.ms: topicDefaults.retention.ms: ",
                    f,
                    StringComparison.Ordinal
                )
        );
    }

    [Fact]
    public async Task The_empty_parents_of_a_test_host_setting_are_ignored()
    {
        var builder = Application(new(Section(_folder.FullName)) { ["Broker"] = "", ["Broker:Node"] = "" });
        builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Broker"));
        using var host = builder.Build();

        await host.StartAsync(Cancel);
        await host.StopAsync(Cancel);

        Assert.NotEmpty(_folder.GetFiles());
    }

    [Fact]
    public async Task A_missing_config_section_fails_startup_instead_of_using_defaults()
    {
        var builder = Application([]);
        builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Borker"));
        using var host = builder.Build();

        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.Equal(
            "Borker: the configuration has no such section. Add it, or call AddRaftLogBroker without one.",
            rejection.Message
        );
    }

    [Fact]
    public async Task A_data_directory_in_use_by_another_broker_fails_startup()
    {
        using var first = Build();
        await first.StartAsync(Cancel);
        using var second = Build();

        var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => second.StartAsync(Cancel));

        Assert.Contains(_folder.FullName, rejection.Message, StringComparison.Ordinal);

        IHost Build()
        {
            var builder = Application(Section(_folder.FullName));
            builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Broker"));
            return builder.Build();
        }
    }

    [Fact]
    public void An_application_hosts_one_broker()
    {
        var builder = Application([]);
        builder.Services.AddRaftLogBroker(InMemory);

        Assert.Throws<InvalidOperationException>(() => builder.Services.AddRaftLogBroker(InMemory));
    }

    private static void InMemory(BrokerOptions options) =>
        (options.Node.DataDir, options.Listeners[0].Port, options.Admin.Port) = (NodeOptions.InMemoryDataDir, 0, 0);

    private static Dictionary<string, string?> Section(string folder) =>
        new()
        {
            ["Broker:Node:DataDir"] = folder,
            ["Broker:Listeners:0:Port"] = "0",
            ["Broker:Admin:Port"] = "0",
        };

    private static HostApplicationBuilder Application(Dictionary<string, string?> configuration)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(configuration);
        return builder;
    }

    /// <summary>A service that needs the broker when it starts and when it stops.</summary>
    private sealed class BrokerDependentService(RaftLogBroker broker) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => WriteAsync("starts", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => WriteAsync("stops", cancellationToken);

        private async Task WriteAsync(string line, CancellationToken ct)
        {
            await using var client = new RaftLogClient(broker.BootstrapServers);
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("diary", "key", line, ct: ct);
        }
    }
}
