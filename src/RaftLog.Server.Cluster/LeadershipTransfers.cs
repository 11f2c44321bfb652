using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>Transfers leadership locally, or by RPC when another broker is the leader.</summary>
/// <remarks>
/// Wire format (response rows are in request order):
/// <code>
/// request   count : int32 | count x { topic id : uuid | partition : int32 | epoch : int32 | to : int32 }
/// response  count x error : int16
/// </code>
/// </remarks>
internal sealed class LeadershipTransfers : ILeadershipTransfers
{
    private const int RowBytes = 28;

    /// <summary>
    /// The maximum wait for a transfer. It covers the election timeout after which Raft aborts a transfer, plus time
    /// for the new leader to announce itself.
    /// </summary>
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeId _self;
    private readonly IPartitionLookup _partitions;
    private readonly IPeerCalls _peers;
    private readonly TimeProvider _time;

    internal LeadershipTransfers(NodeId self, IPartitionLookup partitions, IPeerCalls peers, TimeProvider time) =>
        (_self, _partitions, _peers, _time) = (self, partitions, peers, time);

    public async Task<IReadOnlyDictionary<RaftGroupId, ErrorCode>> TransferAsync(
        IReadOnlyCollection<LeadershipTransfer> transfers,
        CancellationToken cancellationToken
    )
    {
        var byLeader = transfers
            .GroupBy(static transfer => transfer.From)
            .Select(async ofLeader =>
            {
                var rows = ofLeader.ToList();
                var errors =
                    ofLeader.Key == _self
                        ? await TransferLocallyAsync(rows, cancellationToken)
                        : await CallAsync(ofLeader.Key, rows, cancellationToken);
                return rows.Zip(errors, static (row, error) => (row.Group, Error: error));
            });
        var outcomes = await Task.WhenAll(byLeader);
        return outcomes.SelectMany(static rows => rows).ToDictionary(static row => row.Group, static row => row.Error);
    }

    /// <summary>Handles a <see cref="PeerCall"/> to transfer partitions that this broker leads.</summary>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var errors = await TransferLocallyAsync(Read(request), cancellationToken);
        var output = new ArrayBufferWriter<byte>(errors.Length * sizeof(short));
        var writer = new KafkaWriter(output);
        foreach (var error in errors)
            writer.WriteInt16((short)error);
        writer.Complete();
        return output.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Write(List<LeadershipTransfer> rows)
    {
        var output = new ArrayBufferWriter<byte>(sizeof(int) + (rows.Count * RowBytes));
        var writer = new KafkaWriter(output);
        writer.WriteInt32(rows.Count);
        foreach (var (group, _, epoch, to) in rows)
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
            writer.WriteInt32(epoch.Value);
            writer.WriteInt32(to.Value);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private List<LeadershipTransfer> Read(ReadOnlyMemory<byte> request)
    {
        var reader = new KafkaReader(request);
        var count = reader.Remaining >= sizeof(int) ? reader.ReadInt32() : -1;
        if (count < 0 || reader.Remaining != (long)count * RowBytes)
            throw new InvalidDataException("Malformed leadership transfer request.");
        var rows = new List<LeadershipTransfer>(count);
        for (var i = 0; i < count; i++)
        {
            var group = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
            rows.Add(
                new LeadershipTransfer(group, _self, new Term(reader.ReadInt32()), new NodeId(reader.ReadInt32()))
            );
        }

        return rows;
    }

    private async Task<ErrorCode[]> CallAsync(
        NodeId leader,
        List<LeadershipTransfer> rows,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var response = await _peers.CallAsync(
                leader,
                (byte)PeerCallKind.TransferLeadership,
                Write(rows),
                cancellationToken
            );
            return response.Length == rows.Count * sizeof(short)
                ? ReadErrors(response, rows.Count)
                : Fail(ErrorCode.UnknownServerError);
        }
        catch (PeerCallException)
        {
            // The Raft group will soon replace an unreachable leader anyway.
            return Fail(ErrorCode.BrokerNotAvailable);
        }

        ErrorCode[] Fail(ErrorCode error) => [.. Enumerable.Repeat(error, rows.Count)];
    }

    private static ErrorCode[] ReadErrors(ReadOnlyMemory<byte> response, int count)
    {
        var reader = new KafkaReader(response);
        var errors = new ErrorCode[count];
        for (var i = 0; i < count; i++)
            errors[i] = (ErrorCode)reader.ReadInt16();
        return errors;
    }

    private Task<ErrorCode[]> TransferLocallyAsync(
        List<LeadershipTransfer> rows,
        CancellationToken cancellationToken
    ) => Task.WhenAll(rows.Select(row => TransferLocallyAsync(row, cancellationToken)));

    private async Task<ErrorCode> TransferLocallyAsync(LeadershipTransfer transfer, CancellationToken cancellationToken)
    {
        if (!_partitions.TryGet(transfer.Group, out var partition))
            return ErrorCode.NotLeaderOrFollower;
        using var watcher = new TransferWatcher(partition, transfer);
        if (await partition.TransferLeadershipAsync(transfer.To) != ProposeResult.Accepted)
            return partition.Status.IsLeader ? ErrorCode.PreferredLeaderNotAvailable : ErrorCode.NotLeaderOrFollower;
        try
        {
            return await watcher.Outcome.WaitAsync(TransferTimeout, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return ErrorCode.PreferredLeaderNotAvailable;
        }
    }

    /// <summary>Watches a partition until a later term has a leader.</summary>
    private sealed class TransferWatcher : IPartitionWatcher, IDisposable
    {
        private readonly TaskCompletionSource<ErrorCode> _outcome = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private readonly Partition _partition;
        private readonly LeadershipTransfer _transfer;

        internal TransferWatcher(Partition partition, LeadershipTransfer transfer)
        {
            (_partition, _transfer) = (partition, transfer);
            partition.Watch(this);
            PartitionChanged(partition, isOnlyWatcher: false);
        }

        internal Task<ErrorCode> Outcome => _outcome.Task;

        public void PartitionChanged(Partition partition, bool isOnlyWatcher)
        {
            var status = partition.Status;
            if (status.Health >= ReplicaHealth.Failed)
                _outcome.TrySetResult(ErrorCode.NotLeaderOrFollower);
            else if (status.LeaderEpoch > _transfer.Epoch && !status.Leader.IsNone)
                _outcome.TrySetResult(
                    status.Leader == _transfer.To ? ErrorCode.None : ErrorCode.PreferredLeaderNotAvailable
                );
        }

        public void Dispose() => _partition.Unwatch(this);
    }
}
