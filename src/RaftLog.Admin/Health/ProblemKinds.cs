using RaftLog.Admin.Models;

namespace RaftLog.Admin.Health;

/// <summary>The order and the one-line summaries of the health findings.</summary>
internal static class ProblemKinds
{
    /// <summary>Causes come before their effects. A kind without a title has its own summary.</summary>
    private static readonly (string Code, string? Title)[] Kinds =
    [
        (ProblemCodes.BrokerDown, "Down or unreachable"),
        (ProblemCodes.SeedInOtherCluster, "A seed belongs to another cluster"),
        (ProblemCodes.Certificate, "Certificate expired"),
        (ProblemCodes.Keytab, "Keytab unusable"),
        (ProblemCodes.DiskOffline, "Log directory offline"),
        (ProblemCodes.DiskFull, "Disk full, produce requests are rejected"),
        (ProblemCodes.SlowDisk, "Disk slow or hung"),
        (ProblemCodes.BrokerSilent, "Not responding"),
        (ProblemCodes.MetadataUnsound, "Metadata replica unusable"),
        (ProblemCodes.ReplicasUnsound, "Unhealthy replicas"),
        (ProblemCodes.NoController, "No controller is available"),
        (ProblemCodes.Leaderless, null),
        (ProblemCodes.UnderMinInSync, "ISR below min.insync.replicas, acks=all is rejected"),
        (ProblemCodes.UnderReplicated, null),
        (ProblemCodes.VoterBehind, "Lagging behind the metadata log"),
        (ProblemCodes.TieringFails, "Tiered storage fails"),
        (ProblemCodes.MirrorFails, "A mirror has errors"),
        (ProblemCodes.DiskNearlyFull, "Disk nearly full"),
        (ProblemCodes.DiskLow, "Low on disk space"),
        (ProblemCodes.ShareGroupLimit, "A partition is near its limit of share groups"),
        (ProblemCodes.DefaultsDiffer, "The brokers have different topic defaults"),
        (ProblemCodes.Clock, "Unreliable clock"),
        (ProblemCodes.RackMajority, "One rack holds a majority of votes"),
        (ProblemCodes.RackShortage, "Too few racks or replicas to survive the loss of a rack"),
        (ProblemCodes.Maintenance, "In maintenance mode"),
        (ProblemCodes.FormatLevelHeld, "The format level is held"),
    ];

    internal static int RankOf(string code) => Array.FindIndex(Kinds, kind => kind.Code == code);

    /// <summary>Gives the findings of one kind the same summary, which names all their brokers.</summary>
    internal static IEnumerable<Finding> WithSummary(IGrouping<string, Finding> same)
    {
        if (Kinds[RankOf(same.Key)].Title is not { } title)
            return same;
        var brokers = same.Select(static each => each.Broker).OfType<int>().Distinct().ToList();
        var summary = brokers.Count == 0 ? title : $"{title}: {Phrases.Brokers(brokers)}";
        return same.Select(each => each with { Summary = summary });
    }
}
