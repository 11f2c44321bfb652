namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>
/// The virtual clock, the random generator and the queue of timed events. It runs on the thread pool's only thread, so
/// every task and continuation runs between two events, in an order that the seed alone determines.
/// </summary>
internal sealed class World(ulong seed, TextWriter? trace = null)
{
    internal static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The share of events that overtake the work items of earlier events, as on a busy machine.</summary>
    private const double OvertakingChance = 0.05;

    private const int StepsPerInstantMax = 1_000_000;

    private readonly PriorityQueue<Action, (TimeSpan Due, long Sequence)> _events = new();
    private long _sequence;
    private int _thread;
    private int _stepsInInstant;
    private volatile Violation? _violation;

    internal TimeSpan Now { get; private set; }

    internal DeterministicRandom Random { get; } = new(seed);

    internal long Events { get; private set; }

    /// <summary>An FNV-1a hash of everything that was noted, and of the time of each event.</summary>
    internal ulong TraceHash { get; private set; } = 14695981039346656037;

    internal TextWriter? Trace => trace;

    /// <summary>The number of times that each step of interest was reached.</summary>
    internal SortedDictionary<string, long> Counts { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Runs events until the scenario ends or a claim is violated. Rethrows the scenario's exception.
    /// </summary>
    /// <returns>The first violation, or null.</returns>
    internal Task<Violation?> RunAsync(Func<Task> scenario)
    {
        ThreadPool.GetMaxThreads(out var threads, out _);
        return threads == 1
            ? Task.Run(() => RunOnPoolAsync(scenario))
            : throw new InvalidOperationException($"The thread pool has {threads} threads, but must have one.");
    }

    internal void After(TimeSpan delay, Action action)
    {
        if (Environment.CurrentManagedThreadId == _thread)
            _events.Enqueue(action, (Now + delay, _sequence++));
        else
            Fail("RunsAreDeterministic", $"work has moved to another thread: {Environment.StackTrace}");
    }

    internal Task DelayAsync(TimeSpan delay)
    {
        var passed = new TaskCompletionSource();
        After(delay, passed.SetResult);
        return passed.Task;
    }

    /// <summary>Returns false if the condition does not hold within the limit.</summary>
    internal async Task<bool> UntilAsync(Func<Task<bool>> holds, TimeSpan limit, TimeSpan interval)
    {
        for (var end = Now + limit; !await holds(); await DelayAsync(interval))
        {
            if (Now >= end)
                return false;
        }

        return true;
    }

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, TimeSpan, TimeSpan)"/>
    internal Task<bool> UntilAsync(Func<bool> holds, TimeSpan limit) =>
        UntilAsync(() => Task.FromResult(holds()), limit, TimeSpan.FromMilliseconds(20));

    /// <summary>Starts background work. An exception in it fails the run.</summary>
    internal void Start(Func<Task> work)
    {
        _ = WatchAsync();

        async Task WatchAsync()
        {
            try
            {
                await work();
            }
            catch (Exception e)
            {
                Fail("NothingThrows", $"{e}");
            }
        }
    }

    /// <summary>Ends the run after the current event.</summary>
    internal void Fail(string claim, string detail) => _violation ??= new Violation(claim, detail);

    internal TimeSpan RandomTime(double minMs, double maxMs) =>
        TimeSpan.FromMilliseconds(minMs + ((maxMs - minMs) * Random.Next(10_000) / 10_000));

    internal T Pick<T>(IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    internal List<T> Shuffled<T>(IEnumerable<T> items) => [.. items.OrderBy(_ => Random.NextUInt64())];

    /// <summary>Adds a line to the trace and to its hash.</summary>
    internal void Note(string line)
    {
        foreach (var c in line)
            Mix(c);
        trace?.WriteLine($"{Now.TotalSeconds, 9:F4} {line}");
    }

    /// <summary>Notes and counts a step.</summary>
    internal void Count(string step, string detail = "")
    {
        Counts[step] = Counts.GetValueOrDefault(step) + 1;
        Note($"== {step} {detail}");
    }

    internal void Mix(long value) => TraceHash = (TraceHash ^ (ulong)value) * 1099511628211;

    private async Task<Violation?> RunOnPoolAsync(Func<Task> scenario)
    {
        _thread = Environment.CurrentManagedThreadId;
        var running = scenario();
        while (_violation is null && !running.IsCompleted)
        {
            if (Random.Chance(OvertakingChance) && _events.Count > 0)
                await Task.Yield();
            else
            {
                while (ThreadPool.PendingWorkItemCount > 0 && TryStep())
                    await Task.Yield();
            }

            if (!running.IsCompleted)
                RunNextEvent();
        }

        // The next run must not meet work items of this one.
        for (_stepsInInstant = 0; ThreadPool.PendingWorkItemCount > 0 && TryStep(); )
            await Task.Yield();
        if (_violation is null)
            await running;
        return _violation;
    }

    private void RunNextEvent()
    {
        if (!_events.TryDequeue(out var action, out var key))
        {
            Fail("OperationsEnd", "the scenario waits, but no event is due");
            return;
        }

        if (key.Due > Now)
            (Now, _stepsInInstant) = (key.Due, 0);
        Events++;
        Mix(Now.Ticks);
        if (TryStep())
            action();
    }

    private bool TryStep()
    {
        if (++_stepsInInstant <= StepsPerInstantMax)
            return true;
        Fail("NothingRunsAway", "a loop runs without letting time pass");
        return false;
    }
}
