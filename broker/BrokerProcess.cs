namespace RaftLog.Broker;

/// <summary>Makes this process a broker: its standard streams, its sockets and its signals.</summary>
internal static class BrokerProcess
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Comes before the first socket is made.</summary>
    /// <param name="arguments">Those of raftlog-broker.</param>
    /// <param name="stop">Stops it as SIGTERM does.</param>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(string[] arguments, CancellationToken stop = default)
    {
        StandardStreams.FillGaps();

        // Socket completions then run on the thread that saw them, which saves a hop for each request. The runtime reads this when the
        // first socket is made; a value set by the user is left alone.
        if (Environment.GetEnvironmentVariable(InlineCompletions) is null) Environment.SetEnvironmentVariable(InlineCompletions, "1");

        using var signals = new StopSignals();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(signals.Token, stop);
        var errors = StandardStreams.Protect();
        var program = new BrokerProgram(Console.Out, Console.Error, RunningServer.StartAsync, TimeProvider.System) { LogOutput = errors };
        return await program.RunAsync(arguments, either.Token);
    }
}
