using System.Globalization;
using System.Runtime.InteropServices;
using RaftLog.Server;
using RaftLog.Server.Launcher;
using RaftLog.Simulation;

namespace RaftLog.Chaos;

/// <summary>
/// The broker's own program on a disk that can lose power. SIGUSR1 cuts it: what was not synced is gone or partly gone,
/// and the process ends as if by kill -9. <c>RAFTLOG_CHAOS_CUT</c> chooses: <c>all</c> loses everything unsynced, a
/// number seeds what is kept of it, and <c>lie</c> makes later syncs of segments do nothing, which the judge of a run
/// has to notice.
/// </summary>
internal static class PowerCutHost
{
    internal const string Mode = "host";
    internal const string CutVariable = "RAFTLOG_CHAOS_CUT";
    internal const string Lie = "lie";

    /// <summary>What the log says when the lies about a segment begin.</summary>
    internal const string FirstLie = "From now on, syncs of a segment do nothing.";

    /// <summary>A segment that loses everything is noticed by the broker itself; so the lies begin later.</summary>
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
        ).RunAsync(brokerArguments, stop.Token);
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
