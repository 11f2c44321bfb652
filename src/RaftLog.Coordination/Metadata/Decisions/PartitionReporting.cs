using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Applies partition state reports from leaders, and completes reassignments that have reached their target.
/// </summary>
internal static class PartitionReporting
{
    /// <summary>
    /// The maximum number of partitions in one report. This limits the size of the resulting log entry.
    /// </summary>
    public const int RowsMax = 10_000;

    /// <summary>
    /// Reports may be duplicated, delayed or reordered. Rows that are unchanged or stale, or whose topic has been
    /// deleted, are ignored.
    /// </summary>
    public static Decision<MetadataResult> Decide(
        MetadataImage image,
        NodeId reporter,
        ImmutableArray<PartitionReportRow> rows
    )
    {
        if (!image.TryGetBroker(reporter, out _))
        {
            return Reject(ErrorCode.BrokerIdNotRegistered, $"Broker ID {reporter} is not currently registered");
        }

        if (rows.Length > RowsMax)
            return Reject(
                ErrorCode.InvalidRequest,
                $"A partition state report may contain at most {RowsMax} partitions."
            );
        var states = ImmutableArray.CreateBuilder<PartitionStateRow>();
        var ended = ImmutableArray.CreateBuilder<EndedReassignment>();
        foreach (var row in rows.DistinctBy(static row => row.Group))
        {
            if (!image.TryGetPartition(row.Group, out var partition))
                continue;
            if (StateOf(reporter, row) is not { } state)
            {
                return Reject(ErrorCode.InvalidRequest, $"The reported state of {row.Group} is inconsistent.");
            }

            if (state.LeaderEpoch == partition.LeaderEpoch && reporter != partition.Leader)
            {
                return Reject(
                    ErrorCode.InvalidRequest,
                    $"Brokers {partition.Leader} and {reporter} both claim to lead {row.Group} in epoch {state.LeaderEpoch}."
                );
            }

            if (!state.Supersedes(partition.State))
                continue;
            states.Add(new(row.Group, state));
            if (partition.HasTarget && (partition with { State = state }).HasExactVoters(partition.Target))
                ended.Add(new(row.Group, IsReached: true));
        }

        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        if (states.Count > 0)
            records.Add(new PartitionStatesRecord(states.ToImmutable()));
        if (ended.Count > 0)
            records.Add(new ClearTargetsRecord(ended.ToImmutable()));
        return new(records.ToImmutable(), MetadataResult.Done);
    }

    /// <summary>Converts a row to a state. Returns null if the row is invalid.</summary>
    private static ReportedState? StateOf(NodeId reporter, PartitionReportRow row)
    {
        var isMember =
            row.Voters.Any(voter => voter.Node == reporter) || row.Learners.Any(learner => learner.Node == reporter);
        if (row.LeaderEpoch <= Term.Zero || row.ConfigurationIndex.Value < 0 || row.Number < 1 || row.Voters.IsEmpty)
            return null;
        return new ReportedState
        {
            Leader = reporter,
            LeaderEpoch = row.LeaderEpoch,
            // A leader that was removed from the voters keeps leading until it has a successor. That leader stays in
            // the ISR as long as it is a member of the Raft group.
            InSync =
            [
                .. row
                    .InSync.Where(node =>
                        row.Voters.Any(voter => voter.Node == node && !voter.IsWitness)
                        || (isMember && node == reporter)
                    )
                    .Distinct(),
            ],
            Voters = [.. row.Voters.Distinct()],
            Learners = [.. row.Learners.Distinct()],
            ConfigurationIndex = row.ConfigurationIndex,
            ReportNumber = row.Number,
        };
    }

    private static Decision<MetadataResult> Reject(ErrorCode error, string message) => new([], new(error, message));
}
