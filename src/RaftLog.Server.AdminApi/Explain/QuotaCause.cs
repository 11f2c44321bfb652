using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Security;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>A client throttled by a quota.</summary>
/// <param name="Broker">The broker that throttled the client most.</param>
/// <param name="Throttle">The client, quota and throttle time.</param>
/// <param name="Share">The throttled fraction of the observation window.</param>
internal sealed record QuotaCause(int Broker, ClientThrottleTime Throttle, double Share)
{
    private const double ShareMin = 0.1;

    /// <summary>Finds clients with significant throttle time, most throttled first.</summary>
    /// <param name="snapshot">The collected observations.</param>
    /// <param name="byteRate">
    /// The producer or consumer byte rate quota. Request time and connection quotas are always included.
    /// </param>
    internal static IEnumerable<QuotaCause> Find(DiagnosticSnapshot snapshot, string byteRate) =>
        snapshot
            .Observations.SelectMany(static observation =>
                observation.Value.Pauses.Select(pause => new QuotaCause(
                    observation.Key,
                    pause,
                    pause.Waited / observation.Value.Duration
                ))
            )
            .Where(each =>
                each.Share >= ShareMin
                && (
                    each.Throttle.Quota == byteRate
                    || each.Throttle.Quota is QuotaKeys.RequestPercentage or QuotaKeys.ConnectionCreationRate
                )
            )
            .OrderByDescending(static each => each.Share)
            .DistinctBy(static each => (each.Throttle.Quota, each.Throttle.Principal, each.Throttle.Client));

    /// <param name="snapshot">Determines which details the caller may see.</param>
    /// <param name="isClientKnown">True if the caller already knows the client's identity.</param>
    internal Cause ToCause(DiagnosticSnapshot snapshot, bool isClientKnown = false)
    {
        List<string> evidence =
        [
            $"Broker {Broker} throttled the client for {Percent(Share)} of the time, across all topics.",
        ];
        var user = Throttle.Principal is "" or ClientIdentity.Anonymous
            ? ""
            : $" The principal is {Throttle.Principal}.";
        if (snapshot.CanDescribeQuotas)
            evidence.Add($"The quota is {Rate()} on each broker.{user}");
        return new Cause(
            Severity.Warning,
            "quota",
            $"{(snapshot.CanDescribeQuotas || isClientKnown ? $"Client {Throttle.Client}" : "A client")} is throttled by the quota {Throttle.Quota}.",
            evidence,
            "Raise the quota, or reduce the client's traffic. Byte quotas count bytes on the wire, so compression helps.",
            "raftlog quota list"
        );
    }

    private string Rate() =>
        Throttle.Quota switch
        {
            QuotaKeys.RequestPercentage => $"{Number(Throttle.Rate)} % of a thread",
            QuotaKeys.ConnectionCreationRate => $"{Number(Throttle.Rate)} connections/s",
            _ => BytesPerSecond(Throttle.Rate),
        };
}
