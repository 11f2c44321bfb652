using RaftLog.Server.AdminApi.Explaining;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Diagnostic messages shared by the overview, <c>explain</c> and <c>raftlog cluster health</c>, which each detect problems independently.
/// </summary>
internal static class DiagnosticMessages
{
    internal const string ForSilence = "It may be starting, frozen, or out of processor time or memory. Look at its machine, and ask its /readyz?verbose.";

    internal const string ForLowDisk = "Make room: enlarge the volume, shorten the retention of a large topic, trim it, or move partitions away.";

    internal const string ForFullDisk = $"{ForLowDisk} Produces go on by themselves then.";

    internal const string ForClock = "Have all machines follow a time server. Timestamps, retention, timeouts of transactions and certificates go by the clock.";

    internal static string Down(int broker) => $"Broker {broker} is down, or cut off.";

    internal static string ForDown(int broker) =>
        $"Start it. If it runs, look at its log and at the network between brokers. If it is gone for good: raftlog cluster node drain {broker}";

    internal static string FullDisk(int broker) => $"The disk of broker {broker} is full, and it refuses produces.";

    /// <summary>Returns the command that diagnoses a partition.</summary>
    internal static string Explain(string topic, int partition) => $"raftlog explain partition {Phrases.Word(topic)}/{partition}";
}
