using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RaftLog.Client.Tests.BrokerHosting;

/// <summary>Compiles and runs the code in the package's README, verbatim.</summary>
public sealed class ReadmeTests
{
    [Fact]
    public async Task Code_for_a_broker_and_its_client_works()
    {
        using var held = HeldPort.ForListener();
        string[] args =
        [
            "--Broker:Node:DataDir=:memory:",
            "--Broker:Listeners:0:Address=127.0.0.1",
            $"--Broker:Listeners:0:Port={held.EndPoint.Port}",
            "--Broker:Admin:Port=0",
            $"--RaftLog:BootstrapServers={held.EndPoint}",
        ];

        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddRaftLogBroker(builder.Configuration.GetSection("Broker")).AddHealthCheck("ready");
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog")).AddProducer<string, string>();

        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var written = await host
            .Services.GetRequiredService<Producer<string, string>>()
            .SendAsync("orders", "o-1", "tea", ct: TestContext.Current.CancellationToken);
        Assert.Equal(0, written.Offset);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "clients/RaftLog.Broker.Hosting/README.md",
            "tests/server/RaftLog.Client.Tests/BrokerHosting/ReadmeTests.cs"
        );
}
