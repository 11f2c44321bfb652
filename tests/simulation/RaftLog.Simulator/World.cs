using RaftLog.Simulation;

namespace RaftLog.Simulator;

/// <summary>
/// The simulated clock, random generator and event queue, which alone determine the order of events. Single-threaded.
/// </summary>
internal sealed class World(ulong seed, TextWriter? trace)
{
    private const int AnyIncarnation = -1;
    private const int DueMax = 200_000;
    private const int SendsMax = 20_000;
    private readonly PriorityQueue<
        (Node? Node, int Incarnation, bool Counts, Action Action),
        (long Time, long Sequence)
    > _due = new();
    private long _sequence;
    private int _sends;

    internal DeterministicRandom Random { get; } = new(seed);

    internal Statistics Statistics { get; } = new();

    /// <summary>Creates a cluster id that is unique, as in production, but deterministic for the seed.</summary>
    internal string NewClusterId() => new Guid(0, 0, 0, BitConverter.GetBytes(Random.NextUInt64())).ToKafkaString();

    /// <summary>Ticks of 100 ns since the start.</summary>
    internal long Now { get; private set; }

    /// <summary>
    /// The latest time to which a pause has deferred an event. A request stays deferred even if its node restarts
    /// earlier.
    /// </summary>
    internal long LastDeferral { get; private set; }

    /// <summary>The node whose event is running; null between events.</summary>
    internal Node? Running { get; private set; }

    internal ulong TraceHash { get; private set; } = 14695981039346656037;

    internal void At(long delay, Action action, bool counts = true) =>
        _due.Enqueue((null, 0, counts, action), (Now + delay, _sequence++));

    /// <summary>Schedules an event on a node. A pause defers the event, and a crash cancels it.</summary>
    internal void At(Node node, long delay, Action action, bool counts = true) =>
        _due.Enqueue((node, node.Incarnation, counts, action), (Now + delay, _sequence++));

    /// <summary>
    /// Schedules an event that survives restarts of the node, such as the arrival of an external request.
    /// </summary>
    internal void AtAnyIncarnation(Node node, long delay, Action action, bool counts = true) =>
        _due.Enqueue((node, AnyIncarnation, counts, action), (Now + delay, _sequence++));

    /// <summary>Runs the next event and returns the node it ran on; null when it ran on none.</summary>
    internal Node? RunNext()
    {
        var found = _due.TryDequeue(out var item, out var key);
        Invariant.Check(found);
        if (_due.Count > DueMax)
            throw new ViolationException("NothingRunsAway", $"{_due.Count} events are due");
        _sends = 0;
        Now = Math.Max(Now, key.Time);
        if (item.Node is { } node)
        {
            if (item.Incarnation != AnyIncarnation && node.Incarnation != item.Incarnation)
                return null;
            if (node.PausedUntil > Now)
            {
                _due.Enqueue(item, (node.PausedUntil, _sequence++));
                LastDeferral = Math.Max(LastDeferral, node.PausedUntil);
                return null;
            }
        }

        if (item.Counts)
            Statistics.Events++;
        Running = item.Node;
        RunOn(item.Node, item.Action);
        Running = null;
        return item.Node;
    }

    /// <summary>Starts asynchronous work whose continuations are events of the node.</summary>
    internal static Task Start(Node node, Func<Task> work)
    {
        var started = Task.CompletedTask;
        RunOn(node, () => started = work());
        return started;
    }

    /// <summary>Counts the messages sent by the current event, to detect a pump that loops forever.</summary>
    internal void Sent()
    {
        if (++_sends > SendsMax)
            throw new ViolationException("NothingRunsAway", $"one event sends more than {SendsMax} messages");
    }

    internal static long Ms(double milliseconds) => (long)(milliseconds * TimeSpan.TicksPerMillisecond);

    /// <summary>Adds a step to the trace and to its FNV-1a hash.</summary>
    internal void Note(string what, long a, long b, long c, long d)
    {
        Mix(what.Length, a, b, c, d);
        trace?.WriteLine($"{Now / (double)TimeSpan.TicksPerMillisecond, 12:F3} {what} {a} {b} {c} {d}");
    }

    /// <summary>Adds a message to the trace and to its hash.</summary>
    internal void Note(Raft.RaftMessageKind message, long a, long b, long c, long d)
    {
        Mix((long)message, a, b, c, d);
        trace?.WriteLine($"{Now / (double)TimeSpan.TicksPerMillisecond, 12:F3} {message} {a} {b} {c} {d}");
    }

    private static void RunOn(Node? node, Action action)
    {
        var outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(node?.Context ?? outer);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private void Mix(long what, long a, long b, long c, long d)
    {
        Mix(Now);
        Mix(what);
        Mix(a);
        Mix(b);
        Mix(c);
        Mix(d);
    }

    private void Mix(long value) => TraceHash = (TraceHash ^ (ulong)value) * 1099511628211;
}
