namespace RaftLog.Server.AdminApi.Health;

/// <summary>
/// The codes of findings and causes that other rules depend on. They are strings and not an enum, because the CLI must
/// accept codes from newer brokers.
/// </summary>
internal static class ProblemCodes
{
    internal const string Clock = "clock";
    internal const string DiskFull = "diskFull";
    internal const string DiskLow = "diskLow";
    internal const string DiskNearlyFull = "diskNearlyFull";
    internal const string NoElection = "noElection";
    internal const string NoMajority = "noMajority";
    internal const string SlowDisk = "slowDisk";
    internal const string SlowNetwork = "slowNetwork";
    internal const string Stalled = "stalled";
    internal const string UnderMinInSync = "underMinInSync";
}
