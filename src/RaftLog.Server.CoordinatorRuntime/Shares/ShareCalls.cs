using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Network;
using StateRow = RaftLog.Protocol.Messages.DescribeShareGroupOffsetsResponse.Partition;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Sends one kind of <see cref="ShareStateCall"/> to a broker, which may be this broker. The response is a
/// DescribeShareGroupOffsets response of version 1, with all rows in one unnamed group and topic.
/// </summary>
internal sealed class ShareCalls(
    PeerCallKind kind,
    NodeId self,
    IPeerCalls peers,
    TimeProvider time,
    Func<ShareStateCall, Task<StateRow[]>> handle
)
{
    private const short ResponseVersion = 1;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the row of a partition without delivery state.</summary>
    internal static StateRow RowOf(int partition, ErrorCode error = ErrorCode.None, string? message = null) =>
        new()
        {
            PartitionIndex = partition,
            StartOffset = -1,
            ErrorCode = error,
            ErrorMessage = message,
        };

    internal void Register(PeerCallDispatcher dispatcher) => dispatcher.Register(kind, async (_, request, _) =>
        {
            if (!WireFormat.TryDecode<ShareStateCall>(request, 0, out var call))
                throw new InvalidDataException($"Malformed {kind} request.");
            var topic = new DescribeShareGroupOffsetsResponse.Topic { Partitions = [.. await handle(call)] };
            return WireFormat.Encode(
                new DescribeShareGroupOffsetsResponse { Groups = [new() { Topics = [topic] }] },
                ResponseVersion
            );
        });

    /// <summary>
    /// Returns one row per row of the call. If the broker is unreachable, they have NOT_LEADER_OR_FOLLOWER.
    /// </summary>
    internal async Task<StateRow[]> CallAsync(NodeId broker, ShareStateCall call)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            if (broker == self)
                return await handle(call).WaitAsync(timeout.Token);
            if (broker.IsNone)
                return Failed("The partition has no leader.");
            var bytes = await peers.CallAsync(broker, (byte)kind, WireFormat.Encode(call, 0), timeout.Token);
            return
                WireFormat.Decode<DescribeShareGroupOffsetsResponse>(bytes, ResponseVersion).Groups
                    is [{ Topics: [var topic] }]
                && topic.Partitions.Count == call.Rows.Count
                ? [.. topic.Partitions]
                : throw new MalformedMessageException("The response does not match the request.");
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException or MalformedMessageException)
        {
            return Failed($"The call to broker {broker} failed: {e.Message}");
        }

        StateRow[] Failed(string message) =>
            [.. call.Rows.Select(row => RowOf(row.Partition, ErrorCode.NotLeaderOrFollower, message))];
    }
}
