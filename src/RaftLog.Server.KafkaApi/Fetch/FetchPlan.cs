using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>The partitions that a fetch reads, and the form of its response.</summary>
/// <param name="Error">The top-level error, if the request cannot be served.</param>
/// <param name="Targets">The partitions to read, in that order. A session's idle partitions are left out.</param>
/// <param name="Session">The session in use; null for none.</param>
/// <param name="IsIncremental">True if the response omits unchanged partitions.</param>
internal sealed record FetchPlan(ErrorCode Error, List<FetchTarget> Targets, FetchSession? Session, bool IsIncremental)
{
    /// <summary>All partitions of a request that uses an implicit session, in request order; otherwise null.</summary>
    internal List<FetchTarget>? Requested { get; init; }

    /// <summary>The partitions that the response may list, in that order.</summary>
    internal List<FetchTarget> Listed => Requested ?? Targets;

    /// <summary>True if the pass withheld records, and found nothing else that the client must act on.</summary>
    internal bool IsAllWithheld =>
        Targets.Exists(static target => target.IsWithheld) && !Listed.Exists(static target => target.HasContent);

    /// <summary>Adds the session's partitions that have stopped being idle to the targets, and returns them.</summary>
    internal FetchTarget[] ActivateWoken()
    {
        var woken = Session?.ActivateWoken() ?? [];
        Targets.AddRange(woken.AsSpan());

        // Without a session, the client rotates the partitions so that each gets its turn (KP-28).
        if (Requested is not null && Targets.Count > 1)
            Targets.Sort(static (a, b) => a.RequestPosition - b.RequestPosition);
        return woken;
    }

    internal static FetchPlan Failed(ErrorCode error) => new(error, [], null, false);

    internal static FetchPlan Full(List<FetchTarget> targets, FetchSession? session) =>
        new(ErrorCode.None, targets, session, false);

    internal static FetchPlan Incremental(List<FetchTarget> targets, FetchSession session) =>
        new(ErrorCode.None, targets, session, true);
}
