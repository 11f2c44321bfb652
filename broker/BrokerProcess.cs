namespace RaftLog.Broker;

/// <summary>Makes this process a broker: its standard streams, its sockets and its signals.</summary>
internal static class BrokerProcess
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Comes before the first socket is made.</summary>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        StandardStreams.FillGaps();

        // Socket completions then run on the thread that saw them, which saves a hop for each request. The runtime reads this when the
        // first socket is made; a value set by the user is left alone.
        if (Environment.GetEnvironmentVariable(InlineCompletions) is null) Environment.SetEnvironmentVariable(InlineCompletions, "1");

        using var signals = new StopSignals();
        var errors = StandardStreams.Protect();
        var program = new BrokerProgram(Console.Out, Console.Error, RunningServer.StartAsync, TimeProvider.System) { LogOutput = errors };
        return await program.RunAsync(arguments, signals.Token);
    }
}
