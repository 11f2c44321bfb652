using System.Globalization;
using System.Runtime.InteropServices;
using RaftLog.Server;
using RaftLog.Server.Launcher;
using RaftLog.Simulation;

namespace RaftLog.Chaos;

/// <summary>
/// Runs the broker on a disk that simulates power loss. On SIGUSR1, some or all unsynced data is lost and the process
/// exits as if by SIGKILL. <c>RAFTLOG_CHAOS_CUT</c> selects the mode: <c>all</c> loses all unsynced data, a number
/// seeds the choice of data to keep, and <c>lie</c> makes later segment fsyncs no-ops, which the checker must detect.
/// </summary>
internal static class PowerCutHost
{
    /// <summary>Small enough that power cuts also hit checkpoints and reused frames.</summary>
    private const string SmallWal = "storage.walSize=256KiB";

    /// <summary>Replay could write records behind the lost ones, and the broker would detect the hole itself.</summary>
    private const string NoWal = "storage.walSize=0";

    internal const string Mode = "host";
    internal const string CutVariable = "RAFTLOG_CHAOS_CUT";
    internal const string Lie = "lie";

    /// <summary>The message logged when a segment's fsyncs become no-ops.</summary>
    internal const string FirstLie = "From now on, syncs of a segment do nothing.";

    /// <summary>
    /// The first fsyncs are real, because the broker itself would detect a segment that lost all its data.
    /// </summary>
    private const int HonestSyncs = 50;

    internal const int CutSignal = 10;

    internal static async Task<int> RunAsync(string[] brokerArguments)
    {
        var choice = Environment.GetEnvironmentVariable(CutVariable);
        Func<string, int, bool>? liesAbout = choice == Lie ? LiesAbout : null;
        var keep = int.TryParse(choice, CultureInfo.InvariantCulture, out var seed) ? new Random(seed) : null;
        PowerCutDisk? disk = null;
        using var cut = PosixSignalRegistration.Create((PosixSignal)CutSignal, context =>
        {
            context.Cancel = true;
            try
            {
                Volatile.Read(ref disk)?.Cut(keep);
            }
            catch (Exception e)
            {
                Console.Error.WriteLine($"The power cut failed: {e}");
            }

            Signals.Send(Environment.ProcessId, Signals.Kill);
        });
        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stop.Cancel();
        });
        return await new BrokerProgram(
            Console.Out,
            Console.Error,
            (options, dependencies, cancel) =>
                RunningServer.StartAsync(
                    options,
                    new BrokerDependencies
                    {
                        LoggerFactory = dependencies.LoggerFactory,
                        Time = dependencies.Time,
                        OpenDisk = root =>
                            Interlocked.CompareExchange(ref disk, new PowerCutDisk(root, liesAbout), null) ?? disk,
                    },
                    cancel
                ),
            TimeProvider.System
        ).RunAsync([.. brokerArguments, "--set", choice == Lie ? NoWal : SmallWal], stop.Token);
    }

    private static bool LiesAbout(string path, int syncs)
    {
        if (!path.EndsWith(".log", StringComparison.Ordinal) || syncs < HonestSyncs)
            return false;
        if (syncs == HonestSyncs)
            Console.Error.WriteLine(FirstLie);
        return true;
    }
}
