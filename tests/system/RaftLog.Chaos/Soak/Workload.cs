namespace RaftLog.Chaos.Soak;

/// <summary>
/// Clients that run for hours, and check their records as they read them. A loop that ends with an exception is a
/// finding, because no fault of the suite outlasts the clients' retries.
/// </summary>
internal abstract class Workload(string claim) : IAsyncDisposable
{
    private readonly CancellationTokenSource _writing = new();
    private readonly CancellationTokenSource _reading = new();
    private readonly List<Task> _writers = [];
    private readonly List<Task> _readers = [];
    private volatile string? _finding;

    internal string Claim => claim;

    /// <summary>The first violation of the claim; otherwise null.</summary>
    internal string? Finding => _finding;

    /// <summary>The number of items that were sent.</summary>
    internal abstract long Sent { get; }

    /// <summary>The number of first items that have all arrived.</summary>
    internal abstract long Arrived { get; }

    internal abstract Task StartAsync();

    internal async Task StopWritingAsync()
    {
        await _writing.CancelAsync();
        await Task.WhenAll(_writers);
    }

    public async ValueTask DisposeAsync()
    {
        await StopWritingAsync();
        await _reading.CancelAsync();
        await Task.WhenAll(_readers);
        _writing.Dispose();
        _reading.Dispose();
    }

    protected void Report(string finding) => Interlocked.CompareExchange(ref _finding, finding, null);

    protected void RunWriter(Func<CancellationToken, Task> loop) => _writers.Add(RunAsync(loop, _writing.Token));

    protected void RunReader(Func<CancellationToken, Task> loop) => _readers.Add(RunAsync(loop, _reading.Token));

    private async Task RunAsync(Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        var running = Task.Run(() => loop(stop), CancellationToken.None);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.Exception?.InnerException is { } failure and not OperationCanceledException)
            Report($"{loop.Method.Name}: {failure.Message}");
    }
}
