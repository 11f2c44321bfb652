using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Aspire.Hosting.Tests;

/// <summary>Runs the unmodified app host of <c>clients/samples/aspire</c>.</summary>
[Slow(SlowBecause.Processes)]
public sealed class SampleTests(Orchestrator orchestrator) : IClassFixture<Orchestrator>
{
    [Fact]
    public async Task The_program_of_the_sample_finds_the_broker()
    {
        orchestrator.SkipWithout();
        using var limit = Orchestrator.LimitTest();
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.Shop_AppHost>(limit.Token);
        await using var app = await builder.BuildAsync(limit.Token);
        await app.StartAsync(limit.Token);

        var hello = app
            .Services.GetRequiredService<DistributedApplicationModel>()
            .Resources.Single(static r => r.Name == "hello");
        var printed = new List<string>();
        await foreach (
            var lines in app
                .Services.GetRequiredService<ResourceLoggerService>()
                .WatchAsync(hello)
                .WithCancellation(limit.Token)
        )
        {
            printed.AddRange(lines.Select(static l => l.Content));
            if (printed.Any(static l => l.EndsWith("en: goodbye", StringComparison.Ordinal)))
                break;
        }

        Assert.Contains(printed, static l => l.EndsWith("en: hello", StringComparison.Ordinal));
        await app.StopAsync(limit.Token);
    }
}
