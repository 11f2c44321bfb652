using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;
using RaftLog.Client;
using RaftLog.TestKit;

namespace RaftLog.Snippets;

/// <summary>
/// The surroundings that a page's text gives to its snippets. A fragment is compiled into a subclass, so the protected
/// members are the variables that it may use without declaring them.
/// </summary>
public class Context : IAsyncDisposable
{
    internal const string DefaultServers = "localhost:9092";

    private readonly CancellationTokenSource _stop = new();
    private readonly Stack<IAsyncDisposable> _owned = [];

    /// <summary>The namespaces that the page's fragments use beyond the usual ones, separated by spaces.</summary>
    internal virtual string Usings => "";

    /// <summary>The appsettings.json of a fragment that is not followed by its own.</summary>
    internal virtual string Settings => "{}";

    /// <summary>False if the snippets start a broker on the default ports themselves.</summary>
    internal virtual bool NeedsBroker => true;

    /// <summary>True if the page's program runs until it is stopped.</summary>
    internal virtual bool IsEndless => false;

    internal virtual string[] Output => Snippet.Output;

    // Set when the context is created.
    internal Snippet Snippet { get; set; } = null!;

    protected static string[] args => [];

    protected CancellationToken ct => _stop.Token;

    private protected RaftLogClient Cluster => field ??= Own(new RaftLogClient(DefaultServers));

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await _stop.CancelAsync();
        foreach (var owned in _owned)
            await owned.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>Does what the text tells the reader to do first, such as producing records.</summary>
    internal virtual Task ArrangeAsync() => Task.CompletedTask;

    /// <summary>Runs a fragment. A loop without an end is cancelled once its group has committed an offset.</summary>
    internal async Task RunAsync()
    {
        var running = Task.Run(ExecuteAsync, CancellationToken.None);
        if (!Snippet.Code.Contains("builder.Services", StringComparison.Ordinal))
        {
            await Waiting.UntilAsync(async () => running.IsCompleted || await HasCommittedAsync());
            if (!running.IsCompleted)
                await _stop.CancelAsync();
        }

        try
        {
            await running;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested) { }
    }

    /// <summary>The fragment's statements.</summary>
    protected virtual Task ExecuteAsync() => throw new NotSupportedException($"{Snippet} has no statements.");

    /// <summary>
    /// Starts and stops the application that a fragment has configured. A handler must process a record.
    /// </summary>
    protected async Task RunHostAsync(HostApplicationBuilder builder)
    {
        var processed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, self) =>
            {
                if (instrument.Name == "messaging.process.duration")
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) =>
            {
                if (!tags.ToArray().Any(static tag => tag.Key == "error.type"))
                    processed.TrySetResult();
            }
        );
        listener.Start();
        using var host = builder.Build();
        await host.StartAsync(ct);
        try
        {
            if (Snippet.AddsHandler)
                await processed.Task.WaitAsync(ct);
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }

    private protected T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        _owned.Push(resource);
        return resource;
    }

    private protected async Task ProduceAsync(string topic, string key, params string[] values)
    {
        await using var producer = Cluster.CreateProducer<string, string>();
        foreach (var value in values)
            await producer.SendAsync(topic, key, value, ct: ct);
    }

    private async Task<bool> HasCommittedAsync()
    {
        await foreach (var group in Cluster.Admin.ListGroupsAsync(ct))
        {
            if ((await Cluster.Admin.ListGroupOffsetsAsync(group.GroupId, ct: ct)).Count > 0)
                return true;
        }

        return false;
    }
}
