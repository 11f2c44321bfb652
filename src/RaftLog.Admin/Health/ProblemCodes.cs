namespace RaftLog.Admin.Health;

/// <summary>
/// The codes of findings and causes that other rules depend on. They are strings and not an enum, because the CLI must
/// accept codes from newer brokers.
/// </summary>
internal static class ProblemCodes
{
    internal const string BrokerDown = "brokerDown";
    internal const string BrokerSilent = "brokerSilent";
    internal const string Certificate = "certificate";
    internal const string Clock = "clock";
    internal const string DefaultsDiffer = "defaultsDiffer";
    internal const string DiskFull = "diskFull";
    internal const string DiskLow = "diskLow";
    internal const string Keytab = "keytab";
    internal const string SeedInOtherCluster = "seedInOtherCluster";
    internal const string TieringFails = "tieringFails";
    internal const string DiskNearlyFull = "diskNearlyFull";
    internal const string DiskOffline = "diskOffline";
    internal const string FormatLevelHeld = "formatLevelHeld";
    internal const string Leaderless = "leaderless";
    internal const string Maintenance = "maintenance";
    internal const string MetadataUnsound = "metadataUnsound";
    internal const string MirrorFails = "mirrorFails";
    internal const string NoController = "noController";
    internal const string NoElection = "noElection";
    internal const string NoMajority = "noMajority";
    internal const string RackMajority = "rackMajority";
    internal const string RackShortage = "rackShortage";
    internal const string ReplicasUnsound = "replicasUnsound";
    internal const string ShareGroupLimit = "shareGroupLimit";
    internal const string SlowDisk = "slowDisk";
    internal const string SlowNetwork = "slowNetwork";
    internal const string Stalled = "stalled";
    internal const string UnderMinInSync = "underMinInSync";
    internal const string UnderReplicated = "underReplicated";
    internal const string VoterBehind = "voterBehind";
}
