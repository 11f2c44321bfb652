using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// Runs an <see cref="OutcomeSearch"/> over the committed records of a coordinator's partition, and replays them into a
/// state machine, if one is given.
/// </summary>
internal sealed class OutcomeScan(OutcomeSearch search, TransactionMachine? machine) : ILogScanTarget
{
    private readonly TaskCompletionSource<OutcomeSearch?> _result = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private Offset _next;

    public bool IsWanted => true;

    /// <summary>Returns null if the partition cannot be read now.</summary>
    internal static async Task<OutcomeSearch?> RunAsync(
        Partition partition,
        IBlockingThreads threads,
        IReadOnlyList<SurvivingLog> logs,
        TransactionMachine? machine
    )
    {
        var status = partition.Status;
        if (!status.CanServe)
            return null;
        var search = new OutcomeSearch(logs, status.LeaderEpoch);
        if ((logs.Count == 0 && machine is null) || status.HighWatermark <= status.LogStartOffset)
            return search;
        var scan = new OutcomeScan(search, machine);
        return new LogScan(partition, threads, scan, status).TryStart() ? await scan._result.Task : null;
    }

    public bool TryLoad(in LoadedRecord record)
    {
        if (TransactionRecordCodec.Read(record.Key, record.Value) is not { } read)
            return false;
        search.Add(read, followsGap: record.Offset != _next);
        machine?.Replay(read);
        _next = record.Offset + 1;
        return true;
    }

    public void LoadMarker(in TransactionMarker marker)
    {
        // The coordinator's own partition has no transactions.
    }

    public void Finish(bool hasFailed) => _result.SetResult(hasFailed ? null : search);
}
