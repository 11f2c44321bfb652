using System.Runtime.InteropServices;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Power;

/// <summary>Observes which write paths a running broker uses, so that a suite can prove that it tests them.</summary>
internal static class WritePaths
{
    private const string WalGauge = "raftlog_wal_used_bytes ";
    private static readonly HttpClient Http = new();

    /// <summary>O_DIRECT.</summary>
    private static int DirectFlag => RuntimeInformation.OSArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000;

    /// <summary>True if the WAL has frames that recovery would replay.</summary>
    internal static async Task<bool> UsesWalAsync(ChaosCluster cluster, int broker) =>
        (await Http.GetStringAsync(new Uri(cluster.AdminOf(broker), "metrics")))
            .Split('\n')
            .Any(static line => line.StartsWith(WalGauge, StringComparison.Ordinal) && line != WalGauge + "0");

    /// <summary>True if the last write to some segment file was a direct write.</summary>
    internal static bool UsesDirectIo(ChaosCluster cluster, int broker)
    {
        var process = $"/proc/{cluster.ProcessOf(broker).Id}";
        return Directory
            .GetFileSystemEntries($"{process}/fd")
            .Any(descriptor =>
            {
                try
                {
                    return new FileInfo(descriptor).LinkTarget?.EndsWith(".log", StringComparison.Ordinal) == true
                        && (FlagsOf($"{process}/fdinfo/{Path.GetFileName(descriptor)}") & DirectFlag) != 0;
                }
                catch (IOException)
                {
                    return false; // the broker has closed the file
                }
            });
    }

    private static int FlagsOf(string fdinfo) =>
        Convert.ToInt32(
            File.ReadLines(fdinfo)
                .First(static line => line.StartsWith("flags:", StringComparison.Ordinal))[6..]
                .Trim(),
            fromBase: 8
        );
}
