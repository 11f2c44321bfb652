namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>The state that all actors of a run share.</summary>
internal sealed class ModelRunState
{
    /// <summary>
    /// After this many ticks a wait slows the clock, in case the clients' timeouts are too short for the machine.
    /// </summary>
    private const int FastTicksMax = 500;

    /// <summary>At least 40 s of real time, and more on an overloaded machine.</summary>
    private const int WaitTicksMax = 10_000;

    private volatile int _partitions;

    internal ModelRunState(ModelCluster cluster, Workload workload)
    {
        (Cluster, Workload, _partitions) = (cluster, workload, workload.Partitions);
        Clock = new VirtualClock(cluster.Time.GetUtcNow());
        History = new History(Clock);
        Ledger = new Ledger(History);
        Ownership = new Ownership(History);
        var run = cluster.NextRunNumber();
        (Group, Input, Output, DeadLetters) = ($"group{run}", $"input{run}", $"output{run}", $"dlq.dead{run}");
    }

    internal static TimeSpan FetchWait { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Below the session timeout, so that expiring the sessions also aborts abandoned transactions.</summary>
    internal static TimeSpan TransactionTimeout { get; } = TimeSpan.FromSeconds(20);

    internal ModelCluster Cluster { get; }

    internal Workload Workload { get; }

    internal VirtualClock Clock { get; }

    internal History History { get; }

    internal Ledger Ledger { get; }

    internal Ownership Ownership { get; }

    internal string Group { get; }

    internal string Input { get; }

    internal string Output { get; }

    internal string DeadLetters { get; }

    /// <summary>The number of input partitions that every broker knows.</summary>
    internal int Partitions
    {
        get => _partitions;
        set => _partitions = value;
    }

    internal void Configure(RaftLogClientOptions options, string clientId)
    {
        (options.BootstrapServers, options.ClientId) = (Cluster.BootstrapServers, clientId);
        (options.TimeProvider, options.LoggerFactory) = (Clock, History.LoggerOf(clientId));
        (options.ConnectTimeout, options.RequestTimeout, options.CallTimeout) = (
            TimeSpan.FromSeconds(5),
            TimeSpan.FromSeconds(5),
            TimeSpan.FromSeconds(15)
        );
        options.RetryBackoffMax = TimeSpan.FromMilliseconds(500);
    }

    internal RaftLogClient NewClient(string clientId, Action<RaftLogClientOptions>? alter = null)
    {
        var options = new RaftLogClientOptions();
        Configure(options, clientId);
        alter?.Invoke(options);
        return new RaftLogClient(options);
    }

    /// <summary>Waits until nothing is missing or a check fails. Waiting too long is a violation.</summary>
    /// <param name="findMissing">Describes what is still missing; null when nothing is.</param>
    internal async Task AwaitAsync(Func<ValueTask<string?>> findMissing)
    {
        var start = Clock.Ticks;
        while (History.Violation is null && await findMissing() is { } missing)
        {
            if (Clock.Ticks - start > WaitTicksMax)
                History.Fail(Check.Progress, missing);
            Clock.IsSlow = Clock.Ticks - start > FastTicksMax;
            await Clock.NextTick;
        }

        Clock.IsSlow = false;
    }

    /// <summary>Polls the task, so that the caller never continues inside a timer callback of a client.</summary>
    internal Task AwaitAsync(Task task, string what) =>
        AwaitAsync(() => ValueTask.FromResult(task.IsCompleted ? null : $"{what} did not end"));

    /// <summary>
    /// The poison record of an exception. Any other record that cannot be deserialized is a violation.
    /// </summary>
    internal static Item PoisonOf(RecordFormatException e) =>
        (e.InnerException as PlannedException)?.Item
        ?? throw new InvalidOperationException("A valid record was not delivered.", e);
}
