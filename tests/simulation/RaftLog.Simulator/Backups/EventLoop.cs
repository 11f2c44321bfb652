namespace RaftLog.Simulator.Backups;

/// <summary>
/// The virtual time of the backup model. Runs the timers and continuations of all brokers on one thread.
/// </summary>
internal sealed class EventLoop(TextWriter? trace)
{
    internal static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly TimeSpan ShortDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan OperationTimeMax = TimeSpan.FromMinutes(30);

    private readonly PriorityQueue<Event, (TimeSpan Due, long Sequence)> _events = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _sequence;
    private volatile ViolationException? _violation;

    internal TimeSpan Now { get; private set; }

    internal long NowMs => (Epoch + Now).ToUnixTimeMilliseconds();

    internal Statistics Statistics { get; } = new();

    internal ulong TraceHash { get; private set; }

    internal TextWriter? Trace => trace;

    /// <summary>Ends the run after the current event. The product would catch an exception, and retry.</summary>
    internal void Fail(string claim, string detail) => _violation ??= new ViolationException(claim, detail);

    /// <summary>Adds a line to the trace and to its hash.</summary>
    internal void Note(string line)
    {
        foreach (var c in line)
            TraceHash = (TraceHash ^ c) * 1099511628211;
        TraceHash += (ulong)Now.Ticks;
        trace?.WriteLine($"{Now.TotalSeconds, 10:F3} {line}");
    }

    internal void Add(Event next, TimeSpan delay)
    {
        if (Environment.CurrentManagedThreadId == _thread)
            _events.Enqueue(next with { MayBeLate = delay >= ShortDelay }, (Now + delay, _sequence++));
        else
            Fail("RunsAreDeterministic", $"work has moved to another thread: {Environment.StackTrace}");
    }

    /// <summary>
    /// Lets time pass. Timers fire up to <paramref name="slack"/> late, which makes idle hours cheap.
    /// </summary>
    internal void Pass(TimeSpan duration, TimeSpan slack)
    {
        var end = Now + duration;
        while (_events.TryPeek(out _, out var key) && key.Due <= end)
            RunNext(slack);
        Now = Now > end ? Now : end;
    }

    /// <summary>Runs events until a condition holds.</summary>
    internal void RunUntil(Func<bool> isDone, string operation)
    {
        for (var deadline = Now + OperationTimeMax; !isDone(); RunNext(TimeSpan.Zero))
        {
            if (Now > deadline || _events.Count == 0)
                throw new ViolationException("OperationsEnd", $"{operation} does not end");
        }
    }

    private void RunNext(TimeSpan slack)
    {
        _events.TryDequeue(out var next, out var key);
        if (next.Process.HasEnded || next.IsCancelled?.Invoke() == true)
            return;
        if (key.Due > Now)
            Now = next.MayBeLate ? key.Due + slack : key.Due;
        Statistics.Events++;
        next.Process.Run(next.Action);
        if (_violation is { } violation)
            throw violation;
    }

    internal readonly record struct Event(
        BrokerProcess Process,
        Action Action,
        Func<bool>? IsCancelled = null,
        bool MayBeLate = false
    );
}
