using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.Sampling;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// A request for a broker report on behalf of a caller. Request and report are JSON, so later releases may add fields
/// with defaults, which earlier releases ignore.
/// </summary>
/// <param name="Principal">
/// The caller's principal. It is trusted because the sender has authenticated as a broker of this cluster.
/// </param>
/// <param name="Address">The caller's IP address.</param>
/// <param name="Vitals">True to include the broker's own status.</param>
/// <param name="Topics">The topics whose local replicas to include.</param>
/// <param name="Groups">The query for groups that the broker coordinates.</param>
/// <param name="Events">The query for recent events.</param>
/// <param name="Watch">The observation to run before responding.</param>
/// <param name="Leadership">The query for the partitions that the broker leads.</param>
/// <param name="RestartCheck">True to include the first reasons against restarting the broker.</param>
/// <param name="RestartLeaseFor">The broker whose restart check also acquires the restart lease.</param>
/// <param name="PrincipalGroups">The caller's groups, which are trusted like its principal.</param>
internal sealed record BrokerReportRequest(
    string Principal = "",
    string Address = "",
    bool Vitals = false,
    IReadOnlyList<Guid>? Topics = null,
    GroupListQuery? Groups = null,
    EventListQuery? Events = null,
    ObservationRequest? Watch = null,
    LeadershipQuery? Leadership = null,
    bool RestartCheck = false,
    int? RestartLeaseFor = null,
    IReadOnlyList<string>? PrincipalGroups = null
);

internal sealed record GroupListQuery(string? Search, string? State, string? Topic, Paging Paging, string? Type = null)
{
    internal Paging.SortPosition SortPositionOf(GroupSummary group) =>
        new(
            Paging.Key switch
            {
                "lag" => group.Lag ?? group.LagRange?.Max ?? group.LagRange?.Min ?? -1,
                "members" => group.Members ?? -1,
                _ => 0,
            },
            group.Id
        );
}

internal sealed record EventListQuery(string? Search, BrokerEventKind? Kind, Severity Level, Paging Paging)
{
    /// <summary>
    /// Returns the sort key. The sequence number at the end of the id keeps a broker's events newest first within one
    /// millisecond.
    /// </summary>
    internal static Paging.SortPosition SortPositionOf(ClusterEvent each)
    {
        var dash = each.Id.LastIndexOf('-');
        return new(
            each.Time,
            $"{each.Id[..dash]}-{long.MaxValue - long.Parse(each.Id.AsSpan(dash + 1), provider: null)}"
        );
    }
}
