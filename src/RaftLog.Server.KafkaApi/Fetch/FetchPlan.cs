using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>The partitions that a fetch reads, and the form of its response.</summary>
/// <param name="Error">The top-level error, if the request cannot be served.</param>
/// <param name="Targets">The partitions, in response order.</param>
/// <param name="Session">The session in use; null for none.</param>
/// <param name="IsIncremental">True if the response omits unchanged partitions.</param>
internal sealed record FetchPlan(ErrorCode Error, List<FetchTarget> Targets, FetchSession? Session, bool IsIncremental)
{
    internal static FetchPlan Failed(ErrorCode error) => new(error, [], null, false);

    internal static FetchPlan Full(List<FetchTarget> targets, FetchSession? session) =>
        new(ErrorCode.None, targets, session, false);

    internal static FetchPlan Incremental(List<FetchTarget> targets, FetchSession session) =>
        new(ErrorCode.None, targets, session, true);
}
