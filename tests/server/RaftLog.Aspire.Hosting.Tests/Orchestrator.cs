using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Aspire.Hosting.Tests;

/// <summary>
/// Checks that Aspire can run app hosts on this machine, using an app host without RaftLog. Aspire relies on a separate
/// orchestrator process; if that malfunctions, each start and stop takes minutes.
/// </summary>
public sealed class Orchestrator : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A test that takes longer is considered hung.</summary>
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
        MissingTools.Require(_trouble is null, $"Aspire does not run app hosts here: {_trouble}");

    /// <summary>Ends a test that hangs.</summary>
    internal static CancellationTokenSource LimitTest()
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TestMax);
        return limit;
    }

    /// <summary>Creates a default builder without the dashboard.</summary>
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
