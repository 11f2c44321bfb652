namespace RaftLog.Chaos.Proxies;

/// <summary>One direction between two brokers. Thread-safe.</summary>
internal sealed class Link
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _cut;

    /// <summary>The delay before forwarding each chunk of up to 64 KiB.</summary>
    internal TimeSpan Delay { get; set; }

    /// <summary>Null for no limit.</summary>
    internal int? BytesPerSecond { get; set; }

    /// <summary>
    /// Simulates packet loss by holding all bytes. No connection is refused or closed, and the bytes are delivered when
    /// the link heals.
    /// </summary>
    internal void Cut()
    {
        lock (_gate)
            _cut ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    internal void Heal()
    {
        lock (_gate)
        {
            _cut?.TrySetResult();
            _cut = null;
            (Delay, BytesPerSecond) = (TimeSpan.Zero, null);
        }
    }

    /// <summary>Completes when <paramref name="bytes"/> bytes may be forwarded.</summary>
    internal async Task PassAsync(int bytes, CancellationToken cancel)
    {
        var delay = Delay + (BytesPerSecond is { } limit ? TimeSpan.FromSeconds((double)bytes / limit) : TimeSpan.Zero);
        if (delay > TimeSpan.Zero)
            await Polling.HoldAsync(delay, cancel);
        while (true)
        {
            Task? cut;
            lock (_gate)
                cut = _cut?.Task;
            if (cut is null)
                return;
            await cut.WaitAsync(cancel);
        }
    }
}
