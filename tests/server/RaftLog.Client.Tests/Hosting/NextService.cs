using Microsoft.Extensions.Hosting;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Another service of an application, which starts after its handlers.</summary>
/// <param name="start">Runs when the service starts.</param>
/// <param name="started">Runs when all services have started.</param>
internal sealed class NextService(Func<Task>? start = null, Func<Task>? started = null) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => start?.Invoke() ?? Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => started?.Invoke() ?? Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
