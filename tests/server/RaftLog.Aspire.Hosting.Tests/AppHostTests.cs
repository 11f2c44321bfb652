using System.Globalization;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client;

namespace RaftLog.Aspire.Hosting.Tests;

/// <summary>App hosts that run as they do for a developer, without the dashboard.</summary>
[Slow(SlowBecause.Processes)]
public sealed class AppHostTests : IClassFixture<Orchestrator>, IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-aspire");

    private readonly CancellationTokenSource _limit = Orchestrator.LimitTest();

    public AppHostTests(Orchestrator orchestrator) => orchestrator.SkipWithout();

    private CancellationToken Cancel => _limit.Token;

    public void Dispose()
    {
        _limit.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_program_that_waits_for_the_broker_gets_its_address_and_finds_it_ready()
    {
        var builder = Orchestrator.CreateBuilder();
        var kafka = builder.AddRaftLog("kafka");
        var shop = builder.AddExecutable("shop", "/usr/bin/env", ".").WithReference(kafka).WaitFor(kafka);
        await using var app = builder.Build();
        await app.StartAsync(Cancel);
        var notifications = app.Services.GetRequiredService<ResourceNotificationService>();
        await notifications.WaitForResourceAsync("shop", KnownResourceStates.Finished, Cancel);

        var servers = await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancel);
        var environment = new List<string>();
        await foreach (
            var lines in app
                .Services.GetRequiredService<ResourceLoggerService>()
                .GetAllAsync(shop.Resource)
                .WithCancellation(Cancel)
        )
            environment.AddRange(lines.Select(static l => l.Content));

        Assert.Contains(environment, line =>
            line.EndsWith($"ConnectionStrings__kafka={servers}", StringComparison.Ordinal)
        );
        Assert.Contains(environment, static line =>
            line.Contains("KAFKA_SCHEMAREGISTRYURL=http://127.0.0.1:", StringComparison.Ordinal)
        );
        await notifications.WaitForResourceHealthyAsync("kafka", Cancel);
        await app.StopAsync(Cancel);
    }

    [Fact]
    public async Task The_connection_string_suits_both_clients()
    {
        var builder = Orchestrator.CreateBuilder();
        var kafka = builder.AddRaftLog("kafka");
        await using var app = builder.Build();
        await app.StartAsync(Cancel);
        var servers = await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancel);

        using var theirs = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = servers }
        ).Build();
        var first = await theirs.ProduceAsync(
            "orders",
            new Message<string, string> { Key = "o-1", Value = "tea" },
            Cancel
        );
        var shop = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        shop.Configuration.AddInMemoryCollection([KeyValuePair.Create("ConnectionStrings:kafka", servers)]);
        shop.Services.AddRaftLog(shop.Configuration.GetSection("ConnectionStrings:kafka"))
            .AddProducer<string, string>();
        using var host = shop.Build();
        var second = await host
            .Services.GetRequiredService<Producer<string, string>>()
            .SendAsync("orders", "o-1", "coffee", ct: Cancel);

        Assert.Equal((0, 1), (first.Offset.Value, second.Offset));
        await app.StopAsync(Cancel);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_data_folder_survives_an_app_host_restart(int nodes)
    {
        for (var run = 0; run < 2; run++)
        {
            var builder = Orchestrator.CreateBuilder();
            var kafka = builder.AddRaftLog("kafka").WithDataFolder(_folder.FullName).WithNodes(nodes);
            await using var app = builder.Build();
            await app.StartAsync(Cancel);
            var servers = await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancel);
            Assert.Equal(nodes, servers!.Split(',').Length);
            await using (var client = new RaftLogClient(servers))
            {
                await using var producer = client.CreateProducer<string, string>();
                Assert.Equal(
                    run,
                    (
                        await producer.SendAsync(
                            "orders",
                            "o-1",
                            run.ToString(CultureInfo.InvariantCulture),
                            ct: Cancel
                        )
                    ).Offset
                );
            }

            await app.StopAsync(Cancel);
        }
    }

    [Fact]
    public async Task A_broker_startup_failure_is_reported_to_its_dependents()
    {
        var file = Path.Combine(_folder.FullName, "file");
        await File.WriteAllTextAsync(file, "", Cancel);
        var builder = Orchestrator.CreateBuilder();
        var kafka = builder.AddRaftLog("kafka").WithDataFolder(file);
        await using var app = builder.Build();
        await app.StartAsync(Cancel);

        await app
            .Services.GetRequiredService<ResourceNotificationService>()
            .WaitForResourceAsync("kafka", KnownResourceStates.FailedToStart, Cancel);
        var rejection = await Assert.ThrowsAnyAsync<Exception>(async () =>
            await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancel)
        );
        Assert.Contains(file, rejection.Message, StringComparison.Ordinal);
        await app.StopAsync(Cancel);
    }
}
