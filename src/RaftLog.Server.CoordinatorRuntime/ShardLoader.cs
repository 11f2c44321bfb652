using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>Rebuilds a coordinator's state from its partition. Owns the state machine until it finishes.</summary>
internal sealed class ShardLoader : ShardOperation, ILogScanTarget
{
    private readonly CoordinatorShard _shard;

    internal ShardLoader(
        CoordinatorShard shard,
        IBlockingThreads threads,
        HostedMachine machine,
        in PartitionStatus status
    ) => (_shard, Machine, Scan) = (shard, machine, new(shard.Partition, threads, this, status));

    public bool IsWanted => _shard.IsWaitingFor(this);

    internal HostedMachine Machine { get; }

    internal LogScan Scan { get; }

    internal bool HasFailed { get; private set; }

    public bool TryLoad(in LoadedRecord record) => Machine.TryLoad(record);

    public void LoadMarker(in TransactionMarker marker) => Machine.LoadMarker(marker);

    public void Finish(bool hasFailed)
    {
        HasFailed = hasFailed;
        _shard.Post(this);
    }

    internal override void Execute(CoordinatorShard shard) => shard.Loaded(this);
}
