using RaftLog.Admin.Models;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Reports the open transaction that blocks a partition's read_committed consumers.</summary>
internal static class TransactionCause
{
    private const string Code = "openTransaction";

    private static readonly TimeSpan ProducerIdleMax = TimeSpan.FromMinutes(2);

    /// <returns>Null if the last stable offset advanced or equals the high watermark.</returns>
    internal static Cause? Of(PartitionAnalysis partition)
    {
        if (partition.LeaderReplica is not { Led.Transaction: { } open, Figures: var figures })
            return null;
        var topic = partition.Topic.Name;
        var known = FindAtCoordinator(partition, open.ProducerId);
        var message =
            $"{(known is null ? "A transaction" : $"Transaction '{known.Id}'")} blocks read_committed consumers of {partition.Name} at offset {open.Offset}.";
        List<string> evidence =
        [
            $"These consumers cannot read {RecordCount(figures.HighWatermark - figures.Stable)}. The producer last wrote to the partition {Duration(open.Silence)} ago.",
        ];

        if (partition.Topic is { IsMirrored: true, Mirror.Source: var source })
            return Blocked(
                "The transaction ends when its marker is copied from the source.",
                $"raftlog mirror status {source}",
                Severity.Info
            );
        if (known is null)
        {
            evidence.Add("No transaction coordinator reported this transaction to your user.");
            return Blocked(
                "Retry as a user with Describe on all transactional ids. If no coordinator reports it then, it is a hanging transaction.",
                $"raftlog txn list --topic {ShellArgument(topic)}"
            );
        }

        if (known.State is nameof(TransactionStatus.PrepareCommit) or nameof(TransactionStatus.PrepareAbort))
        {
            evidence.Add($"The outcome is decided ({known.State}), but the transaction marker is not written yet.");
            return Blocked(
                "The transaction completes automatically once all its partitions are writable.",
                $"raftlog txn describe {ShellArgument(known.Id)}"
            );
        }

        if (
            known.State != nameof(TransactionStatus.Ongoing)
            || !known.Partitions.Contains(new TopicPartition(topic, partition.Id.Partition))
        )
        {
            evidence.Add(
                $"The coordinator has no open transaction for this partition: the state of the transactional id is {known.State}."
            );
            return Blocked(
                "Unless it has just completed, this is a hanging transaction.",
                $"raftlog txn list --topic {ShellArgument(topic)}"
            );
        }

        var left = known.Timeout - known.Age;
        evidence.Add(
            $"The transaction began {Duration(known.Age)} ago. Its timeout of {Duration(known.Timeout)} aborts it {(left > TimeSpan.Zero ? $"in {Duration(left)}" : "shortly")}."
        );

        // Stream processors keep a transaction open between checkpoints, and lose its records if it is aborted.
        var isUsual = known.Age < known.Timeout / 2 && open.Silence < ProducerIdleMax;
        return Blocked(
            AdviceFor(known.Id, isUsual),
            $"raftlog txn describe {ShellArgument(known.Id)}",
            isUsual ? Severity.Info : Severity.Warning
        );

        Cause Blocked(string advice, string command, Severity severity = Severity.Warning) =>
            new(severity, Code, message, evidence, advice, command);
    }

    /// <summary>A mirror's coordinator is at the source, where the same producer id means another producer.</summary>
    private static KnownTransaction? FindAtCoordinator(PartitionAnalysis partition, long producerId) =>
        partition.Topic.IsMirrored ? null : partition.Snapshot.Transactions.GetValueOrDefault(producerId);

    private static string AdviceFor(string transactionalId, bool isUsual) =>
        (
            isUsual
                ? "The producer may still be active. Commit more often to reduce the consumers' delay."
                : "Check whether the producer is running. Starting a producer with the same transactional.id aborts the transaction."
        )
        + $" Only if the producer is permanently gone, abort the transaction, which discards its records: raftlog txn abort {ShellArgument(transactionalId)}";
}
