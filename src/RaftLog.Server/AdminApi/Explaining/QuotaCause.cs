using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using RaftLog.Server.Connections;
using static RaftLog.Server.AdminApi.Explaining.Phrases;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>A client throttled by a quota.</summary>
/// <param name="Broker">The broker that throttled the client most.</param>
/// <param name="Pause">The client, quota and throttle time.</param>
/// <param name="Share">The throttled fraction of the observation window.</param>
internal sealed record QuotaCause(int Broker, ClientThrottleTime Pause, double Share)
{
    private const double ShareMin = 0.1;

    /// <summary>Finds clients with significant throttle time, most throttled first.</summary>
    /// <param name="snapshot">The collected observations.</param>
    /// <param name="byteRate">The producer or consumer byte rate quota. Request time and connection quotas are always included.</param>
    internal static IEnumerable<QuotaCause> Find(DiagnosticSnapshot snapshot, string byteRate) => snapshot.Watches
        .SelectMany(static watch => watch.Value.Pauses.Select(pause => new QuotaCause(watch.Key, pause, pause.Waited / watch.Value.Duration)))
        .Where(each => each.Share >= ShareMin && (each.Pause.Quota == byteRate || each.Pause.Quota is QuotaKeys.RequestPercentage or QuotaKeys.ConnectionCreationRate))
        .OrderByDescending(static each => each.Share)
        .DistinctBy(static each => (each.Pause.Quota, each.Pause.Principal, each.Pause.Client));

    /// <param name="snapshot">Determines which details the caller may see.</param>
    /// <param name="isClientKnown">True if the caller already knows the client's identity.</param>
    internal Cause Tell(DiagnosticSnapshot snapshot, bool isClientKnown = false)
    {
        List<string> evidence = [$"Broker {Broker} throttled the client for {Percent(Share)} of the time, across all topics."];
        var user = Pause.Principal is "" or ClientIdentity.Anonymous ? "" : $" The principal is {Pause.Principal}.";
        if (snapshot.SeesQuotas) evidence.Add($"The quota is {Rate()} on each broker.{user}");
        return new Cause(
            Severity.Warning, "quota", $"{(snapshot.SeesQuotas || isClientKnown ? $"Client {Pause.Client}" : "A client")} is throttled by the quota {Pause.Quota}.", evidence,
            "Raise the quota, or reduce the client's traffic. Byte quotas count bytes on the wire, so compression helps.", "raftlog quota list");
    }

    private string Rate() => Pause.Quota switch
    {
        QuotaKeys.RequestPercentage => $"{Number(Pause.Rate)} % of a thread",
        QuotaKeys.ConnectionCreationRate => $"{Number(Pause.Rate)} connections/s",
        _ => BytesPerSecond(Pause.Rate),
    };
}
