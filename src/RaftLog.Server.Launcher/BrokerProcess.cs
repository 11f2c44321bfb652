using RaftLog.Net;

namespace RaftLog.Server.Launcher;

/// <summary>
/// Runs this process as a broker, and sets up its standard streams, socket completions and signal handlers.
/// </summary>
internal static class BrokerProcess
{
    /// <summary>Must be called before the first socket is created.</summary>
    /// <param name="arguments">The command-line arguments of raftlog-broker.</param>
    /// <param name="stop">Stops the broker as SIGTERM does.</param>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(string[] arguments, CancellationToken stop = default)
    {
        StandardStreams.ReserveClosedDescriptors();

        // Run socket completions inline on the polling thread, which saves a thread switch per request. The runtime
        // reads this variable when the first socket is created. A value set by the user is kept.
        if (Environment.GetEnvironmentVariable(SocketTransport.InlineCompletionsVariable) is null)
            Environment.SetEnvironmentVariable(SocketTransport.InlineCompletionsVariable, "1");

        using var signals = new StopSignals();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(signals.Token, stop);
        var errors = StandardStreams.IgnoreWriteErrors();
        var program = new BrokerProgram(Console.Out, Console.Error, RunningServer.StartAsync, TimeProvider.System)
        {
            LogOutput = errors,
        };
        return await program.RunAsync(arguments, either.Token);
    }
}
