using System.Text.Json;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Lists and discards corrupt ranges on a partition's leader. The broker that received the HTTP request has already
/// authorized the caller.
/// </summary>
internal sealed class CorruptionCalls
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(10);

    private readonly IPartitionLookup _partitions;
    private readonly AdminPeerCall _peerCall;

    internal CorruptionCalls(
        NodeId selfId,
        IPartitionLookup partitions,
        IPeerCalls peers,
        PeerCallDispatcher calls,
        TimeProvider time
    )
    {
        _partitions = partitions;
        _peerCall = new AdminPeerCall(PeerCallKind.CorruptRanges, RespondAsync, selfId, peers, time);
        _peerCall.Register(calls);
    }

    /// <exception cref="ApiException">The leader does not respond. It may have discarded the ranges.</exception>
    internal async Task<CorruptionResponse> CallAsync(
        NodeId leader,
        CorruptionRequest request,
        CancellationToken cancellationToken
    )
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(request, PeerJson.Default.CorruptionRequest);
        var response = await _peerCall.SendAsync(
            leader,
            bytes,
            request.Discard is { DryRun: false } ? AdminContract.DiscardTimeout : ListTimeout,
            cancellationToken
        );
        return JsonSerializer.Deserialize(response.Span, PeerJson.Default.CorruptionResponse)
            ?? throw new InvalidDataException("The response is null.");
    }

    private static CorruptRangeDetail DetailOf(CorruptRange range) =>
        new(
            range.FirstOffset.Value,
            range.EndOffset.Value,
            range.EndOffset - range.FirstOffset,
            StateOf(range.Status),
            [.. range.AwaitedBrokers.Select(static broker => broker.Value).Order()],
            range.Path,
            range.Problem
        );

    private static CorruptRangeState StateOf(CorruptRangeStatus status) =>
        status switch
        {
            CorruptRangeStatus.Lost => CorruptRangeState.Lost,
            CorruptRangeStatus.AwaitingReplicas => CorruptRangeState.AwaitingReplicas,
            _ => CorruptRangeState.Repairing,
        };

    private static OffsetRange OffsetsOf(CorruptRange range) => new(range.FirstOffset.Value, range.EndOffset.Value);

    private static ErrorCode ErrorOf(DiscardOutcome outcome) =>
        outcome switch
        {
            DiscardOutcome.Discarded => ErrorCode.None,
            DiscardOutcome.NotLost => ErrorCode.PolicyViolation,
            DiscardOutcome.HoldsConfiguration => ErrorCode.InvalidReplicaAssignment,
            _ => ErrorCode.KafkaStorageError,
        };

    private async Task<ReadOnlyMemory<byte>> RespondAsync(ReadOnlyMemory<byte> call)
    {
        var request = JsonSerializer.Deserialize(call.Span, PeerJson.Default.CorruptionRequest)
            ?? throw new InvalidDataException("The request is null.");
        return JsonSerializer.SerializeToUtf8Bytes(await HandleAsync(request), PeerJson.Default.CorruptionResponse);
    }

    private async Task<CorruptionResponse> HandleAsync(CorruptionRequest request)
    {
        if (!_partitions.TryGet(request.Partition.Group, out var partition) || !partition.Status.IsLeader)
            return new(ErrorCode.NotLeaderOrFollower, []);
        var ranges = (await partition.DescribeCorruptionAsync())
            .OrderBy(static range => (range.FirstOffset, range.EndOffset))
            .ToList();
        if (request.Discard is not { } discard)
            return new(ErrorCode.None, ranges.ConvertAll(DetailOf));

        var named = discard.Ranges.ToHashSet();
        ranges.RemoveAll(range => !named.Contains(OffsetsOf(range)));
        var details = ranges.ConvertAll(DetailOf);
        if (!named.SetEquals(ranges.Select(OffsetsOf)))
            return new(ErrorCode.OffsetOutOfRange, details);
        if (ranges.Exists(static range => range.Status != CorruptRangeStatus.Lost))
            return new(ErrorCode.PolicyViolation, details);
        return new(discard.DryRun ? ErrorCode.None : ErrorOf(await partition.DiscardCorruptAsync(ranges)), details);
    }
}

/// <summary>The request of <see cref="PeerCallKind.CorruptRanges"/>.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Discard">The ranges to discard; null lists all ranges.</param>
internal sealed record CorruptionRequest(PartitionId Partition, CorruptRangeDiscard? Discard = null);

/// <summary>The response of <see cref="PeerCallKind.CorruptRanges"/>.</summary>
/// <param name="Error">The reason for a rejection.</param>
/// <param name="Ranges">All ranges, or for a discard the named ranges that exist.</param>
internal sealed record CorruptionResponse(ErrorCode Error, IReadOnlyList<CorruptRangeDetail> Ranges);
