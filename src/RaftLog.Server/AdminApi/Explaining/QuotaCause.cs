using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using RaftLog.Server.Connections;
using static RaftLog.Server.AdminApi.Explaining.Phrases;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>A client that a quota keeps waiting.</summary>
/// <param name="Broker">Where it waited longest.</param>
/// <param name="Pause">Who, why, and how long.</param>
/// <param name="Share">Which part of the time that is.</param>
internal sealed record QuotaCause(int Broker, ClientPause Pause, double Share)
{
    private const double ShareMin = 0.1;

    /// <summary>Those who wait for a part of the time that matters, the longest first.</summary>
    /// <param name="inquiry">What was seen.</param>
    /// <param name="byteRate">The quota of producers, or that of consumers. Those of request time and connections hold for both.</param>
    internal static IEnumerable<QuotaCause> Find(Inquiry inquiry, string byteRate) => inquiry.Watches
        .SelectMany(static watch => watch.Value.Pauses.Select(pause => new QuotaCause(watch.Key, pause, pause.Waited / watch.Value.Duration)))
        .Where(each => each.Share >= ShareMin && (each.Pause.Quota == byteRate || each.Pause.Quota is QuotaKeys.RequestPercentage or QuotaKeys.ConnectionCreationRate))
        .OrderByDescending(static each => each.Share)
        .DistinctBy(static each => (each.Pause.Quota, each.Pause.Principal, each.Pause.Client));

    /// <param name="inquiry">Says what the caller may know.</param>
    /// <param name="isClientKnown">True when the caller knows the client from elsewhere.</param>
    internal Cause Tell(Inquiry inquiry, bool isClientKnown = false)
    {
        List<string> evidence = [$"Broker {Broker} did not listen to it for {Percent(Share)} of the time, whichever topics it uses."];
        var user = Pause.Principal is "" or ClientIdentity.Anonymous ? "" : $" It is {Pause.Principal}.";
        if (inquiry.SeesQuotas) evidence.Add($"The quota is {Rate()} on each broker.{user}");
        return new Cause(
            Severity.Warning, "quota", $"{(inquiry.SeesQuotas || isClientKnown ? $"Client {Pause.Client}" : "A client")} is held back by the quota {Pause.Quota}.", evidence,
            "Raise the quota, or have the client ask for less. Bytes count as they are sent, so compression helps.", "raftlog quota list");
    }

    private string Rate() => Pause.Quota switch
    {
        QuotaKeys.RequestPercentage => $"{Number(Pause.Rate)} % of a thread",
        QuotaKeys.ConnectionCreationRate => $"{Number(Pause.Rate)} connections a second",
        _ => BytesPerSecond(Pause.Rate),
    };
}
