using RaftLog.ClusterSimulator.Clients;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>The records of the workload's topics at the end of a run, in the order of each partition.</summary>
/// <param name="Stored">The records that <c>read_uncommitted</c> returns.</param>
/// <param name="Visible">The records that <c>read_committed</c> returns.</param>
/// <param name="Trimmed">The values that may be missing, because the operator has deleted them.</param>
internal sealed record FinalLog(
    IReadOnlyList<Record> Stored,
    IReadOnlyList<Record> Visible,
    IReadOnlySet<string> Trimmed
);
