using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// What a broker is to report, and for whom. It travels as JSON, like the report: a later release may add fields that have a default, and an earlier
/// one passes over them.
/// </summary>
/// <param name="Principal">Who asks. Believed, since whoever calls has authenticated as a broker of this cluster.</param>
/// <param name="Address">From which IP address.</param>
/// <param name="Vitals">True for the broker's own figures.</param>
/// <param name="Topics">Its replicas of these topics.</param>
/// <param name="Groups">The groups it coordinates.</param>
/// <param name="Events">What happened to it lately.</param>
/// <param name="Watch">What it is to watch before it answers.</param>
internal sealed record ReportQuestion(
    string Principal = "", string Address = "", bool Vitals = false, IReadOnlyList<Guid>? Topics = null, GroupQuestion? Groups = null, EventQuestion? Events = null,
    WatchQuestion? Watch = null);

/// <summary>Which consumer groups are wanted.</summary>
internal sealed record GroupQuestion(string? Search, string? State, string? Topic, Paging Paging)
{
    internal Paging.Place PlaceOf(GroupSummary group) => new(Paging.Key switch { "lag" => group.Lag ?? -1, "members" => group.Members ?? -1, _ => 0 }, group.Id);
}

/// <summary>Which events are wanted.</summary>
internal sealed record EventQuestion(string? Search, HappeningKind? Kind, Severity Level, Paging Paging)
{
    /// <summary>Within a millisecond, too, the later event of a broker comes first: ids end with its number.</summary>
    internal static Paging.Place PlaceOf(ClusterEvent each)
    {
        var dash = each.Id.LastIndexOf('-');
        return new(each.Time, $"{each.Id[..dash]}-{long.MaxValue - long.Parse(each.Id.AsSpan(dash + 1), provider: null)}");
    }
}
