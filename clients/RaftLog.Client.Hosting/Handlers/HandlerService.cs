using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Hosting.Setup;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Runs a handler of any kind while the application runs. At shutdown, stops dispatching records and waits for those in
/// progress. It may be stopped repeatedly, and after its disposal.
/// </summary>
[SuppressMessage("Usage", "CA2213", Justification = "The token sources have no timers, and a late stop uses them.")]
internal sealed class HandlerService(RaftLogClient client, HandlerStatus status, ILogger log)
    : IHostedLifecycleService,
        IDisposable
{
    /// <summary>
    /// The grace period after the shutdown timeout, for handlers to observe cancellation and offsets to be committed.
    /// </summary>
    internal static readonly TimeSpan FinalCleanupTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _shutdownTimeout = new();
    private HandlerSetup _setup = new([], new Subscription("", []));
    private Task _running = Task.CompletedTask;
    private Task? _cancelling;

    /// <summary>The call that registered the handler, for error messages.</summary>
    internal required string Registration { get; init; }

    /// <summary>Validates the options. Its token is cancelled when the shutdown timeout expires.</summary>
    internal required Func<CancellationToken, HandlerSetup> CreateSetup { get; init; }

    /// <summary>Rejects a subscription that conflicts with another handler's.</summary>
    internal required Action<Subscription> Subscribe { get; init; }

    /// <summary>Resolves the handler once. Otherwise a missing service would fail every record.</summary>
    internal required Func<Task> CheckServices { get; init; }

    private TimeProvider Time => client.Options.TimeProvider;

    /// <summary>
    /// Creates all components up front, so that an invalid option or a missing service fails startup.
    /// </summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            _setup = CreateSetup(_shutdownTimeout.Token);
            Subscribe(_setup.Subscription);
        }
        catch (ArgumentException e)
        {
            throw new InvalidOperationException($"{Registration}: {ExceptionMessages.Of(e)}", e);
        }

        (status.StuckAfter, status.BacklogTimeout) = (_setup.StuckAfter, _setup.BacklogTimeout);
        return CheckServices();
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Starts consuming, now that all services that a handler may need have started.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Stops consuming. All handlers stop together, so they drain in parallel within the shutdown timeout.
    /// </summary>
    /// <returns>The same task for all callers. It completes when the linked tokens are cancelled too.</returns>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            return _cancelling ??= _stopping.CancelAsync();
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_running.IsCompleted)
            return;
        await _shutdownTimeout.CancelAsync().ConfigureAwait(false);
        await WaitBrieflyAsync(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_running.IsCompleted)
            return;

        // The handler ignores its cancellation token. Leave the group anyway, so that other members get the records.
        HandlerLog.OutOfTime(log, status.Handler);
        await WaitBrieflyAsync(Task.WhenAll(_setup.Loops.Select(static loop => loop.LeaveAsync())))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>An application that fails to start is disposed without being stopped.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _shutdownTimeout.Cancel();
    }

    private Task WaitBrieflyAsync(Task task) => task.WaitAsync(FinalCleanupTimeout, Time, CancellationToken.None);

    private async Task RunAsync()
    {
        var topicMonitor = new MissingTopicMonitor(client, status, log).RunAsync(
            _setup.Subscription.NamedTopics,
            _setup.DeadLetterTopic,
            _stopping.Token
        );
        var monitors = Task.WhenAll([
            topicMonitor,
            WatchBacklogsAsync(_stopping.Token),
            .. _setup.Monitors.Select(m => m.RunAsync(_stopping.Token)),
        ]);
        await Task.WhenAll(_setup.Loops.Select(loop => RunAsync(loop, _stopping.Token))).ConfigureAwait(false);
        await monitors.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WatchBacklogsAsync(CancellationToken ct)
    {
        var interval = TimeSpan.FromSeconds(Math.Clamp(_setup.BacklogTimeout.TotalSeconds / 4, 0.1, 10));
        while (true)
        {
            await Task.Delay(interval, Time, ct).ConfigureAwait(false);
            List<Backlog> backlogs = [];
            foreach (var loop in _setup.Loops)
                backlogs.AddRange(await loop.FindBacklogsAsync(ct).ConfigureAwait(false));
            status.Progress.Observe(backlogs);
        }
    }

    private async Task RunAsync(IHandlerLoop loop, CancellationToken stopping)
    {
        await using (loop.ConfigureAwait(false))
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    await loop.ConsumeAsync(stopping).ConfigureAwait(false);
                }
                catch (Exception e) when (!stopping.IsCancellationRequested)
                {
                    // Error boundary: the client has exhausted its retries, and only this loop can restart consumption.
                    status.SetConsumeFailure(e.Message, loop.WatchRecovery());
                    HandlerLog.CannotRead(log, e, status.Handler);
                    await Task.Delay(client.Options.RetryBackoffMax, Time, stopping)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                catch (Exception)
                {
                    // The application is stopping. Unprocessed records are redelivered.
                }
            }
        }
    }
}
