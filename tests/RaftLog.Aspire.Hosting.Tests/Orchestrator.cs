using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Aspire.Hosting.Tests;

/// <summary>
/// Whether Aspire runs app hosts on this machine at all. It leaves that to a process of its own, and where this one has
/// trouble, each start and stop takes minutes. An app host with nothing of ours shows it.
/// </summary>
public sealed class Orchestrator : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A bound for one test, beyond which something hangs.</summary>
    private static readonly TimeSpan TestMax = TimeSpan.FromMinutes(2);
    private string? _trouble;

    public async ValueTask InitializeAsync()
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        try
        {
            await RunNothingAsync(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e)
        {
            _trouble = $"{e.GetType().Name}: {e.Message}";
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    internal void SkipWithout() =>
        Assert.SkipWhen(_trouble is not null, $"Aspire does not run app hosts here: {_trouble}");

    /// <summary>Ends a test that hangs.</summary>
    internal static CancellationTokenSource LimitTest()
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TestMax);
        return limit;
    }

    /// <summary>A builder as a developer has it, without the dashboard.</summary>
    internal static IDistributedApplicationBuilder CreateBuilder() =>
        DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions
            {
                DisableDashboard = true,
                AssemblyName = typeof(Orchestrator).Assembly.GetName().Name,
            }
        );

    private static async Task RunNothingAsync(CancellationToken ct)
    {
        var builder = CreateBuilder();
        builder.AddExecutable("nothing", "/usr/bin/env", ".");
        var app = builder.Build();
        await app.StartAsync(ct);
        await app
            .Services.GetRequiredService<ResourceNotificationService>()
            .WaitForResourceAsync("nothing", KnownResourceStates.Finished, ct);
        await app.StopAsync(ct);
        await app.DisposeAsync();
    }
}
