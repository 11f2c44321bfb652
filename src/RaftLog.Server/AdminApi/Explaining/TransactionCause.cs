using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Shapes;
using static RaftLog.Server.AdminApi.Explaining.Phrases;
using static RaftLog.Server.DisplayFormat;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>Reports the open transaction that blocks a partition's read_committed consumers.</summary>
internal static class TransactionCause
{
    private const string Code = "openTransaction";

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    /// <returns>Null if the last stable offset advanced or equals the high watermark.</returns>
    internal static Cause? Of(PartitionAnalysis partition)
    {
        if (partition.Leading is not { Led.Transaction: { } open, Figures: var figures }) return null;
        var (topic, known) = (partition.Topic.Name, partition.Snapshot.Transactions.GetValueOrDefault(open.ProducerId));
        var message = $"{(known is null ? "A transaction" : $"Transaction '{known.Id}'")} keeps read_committed consumers of {partition.Name} at offset {open.Offset}.";
        List<string> evidence = [$"That hides {RecordCount(figures.HighWatermark - figures.Stable)} from them. Its producer last wrote there {Duration(open.Silence)} ago."];
        if (known is null)
        {
            evidence.Add("No coordinator names it to you.");
            return new Cause(Severity.Warning, Code, message, evidence, "Ask as a user who may describe all transactional ids. If nobody knows it then, it hangs.", $"raftlog txn list --topic {Word(topic)}");
        }

        if (known.State is nameof(TransactionStatus.PrepareCommit) or nameof(TransactionStatus.PrepareAbort))
        {
            evidence.Add($"It is decided ({known.State}), and its marker is not written yet.");
            return new Cause(Severity.Warning, Code, message, evidence, "It ends by itself once all its partitions can be written.", $"raftlog txn describe {Word(known.Id)}");
        }

        if (known.State != nameof(TransactionStatus.Ongoing) || !known.Partitions.Contains(new TopicPartition(topic, partition.Id.Partition)))
        {
            evidence.Add($"Its coordinator does not have it open in this partition: the id is in the state {known.State}.");
            return new Cause(Severity.Warning, Code, message, evidence, "Unless it has ended just now, it hangs.", $"raftlog txn list --topic {Word(topic)}");
        }

        var left = known.Timeout - known.Age;
        evidence.Add($"It began {Duration(known.Age)} ago. Its timeout of {Duration(known.Timeout)} aborts it {(left > TimeSpan.Zero ? $"in {Duration(left)}" : "any moment")}.");

        // Stream processors keep a transaction open between checkpoints, and lose its records if it is aborted.
        var isUsual = known.Age < known.Timeout / 2 && open.Silence < SilenceMax;
        return new Cause(
            isUsual ? Severity.Info : Severity.Warning, Code, message, evidence,
            (isUsual ? "Its producer may be at work: have it commit more often, if readers should not wait so long." : "See whether its producer lives. A new one with the same id ends it.")
            + $" Only if that is gone for good, throw its records away: raftlog txn abort {Word(known.Id)}",
            $"raftlog txn describe {Word(known.Id)}");
    }
}
