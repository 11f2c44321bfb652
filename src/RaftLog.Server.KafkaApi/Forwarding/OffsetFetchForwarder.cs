using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>
/// Wraps the OffsetFetch handler, so that a coordinator change does not fail the request. A broker that is not the
/// group's coordinator forwards the request, and waits while the next coordinator is elected or loads.
/// </summary>
/// <remarks>
/// librdkafka never repeats an OffsetFetch that got a coordinator error (its issue 5586): the consumer keeps its
/// partitions and reads nothing. So it gets the offsets, or REQUEST_TIMED_OUT, which it retries. Clients learn of the
/// change from their other requests. Only admin clients ask for several groups at once, and they do repeat the request.
/// </remarks>
internal sealed class OffsetFetchForwarder(
    IRequestHandler handler,
    IClusterMetadata cluster,
    Leadership leadership,
    GroupCoordinator groups,
    IPeerCalls peers,
    TimeProvider time,
    ILogger logger
) : AsyncRequestHandler<OffsetFetchRequest, OffsetFetchResponse>(logger)
{
    /// <summary>Longer than a leadership transfer and a usual load, and shorter than clients' timeouts.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    protected override async Task<OffsetFetchResponse> ProcessAsync(RequestContext context, OffsetFetchRequest request)
    {
        var attempt = await FetchLocallyAsync(context, request);
        if (
            attempt.LacksCoordinator
            && context.HasConnection // A forwarded request is not forwarded again.
            && request.Groups.Count <= 1
            && groups.TryLocate(request.Groups is [var group] ? group.GroupId : request.GroupId, out var partition)
        )
            attempt = await FetchFromCoordinatorAsync(context, request, partition)
                ?? TimedOut(context, request)
                ?? attempt;
        context.RecordError(attempt.Error);
        return attempt.Response;
    }

    protected override OffsetFetchResponse? BuildErrorResponse(
        RequestContext context,
        OffsetFetchRequest request,
        ErrorCode error
    ) => (OffsetFetchResponse?)handler.BuildErrorResponse(context, request, error);

    /// <summary>Returns null for a client that needs the coordinator error to look for another coordinator.</summary>
    private Attempt? TimedOut(RequestContext context, OffsetFetchRequest request) =>
        context.Client.IsLibrdkafka && BuildErrorResponse(context, request, ErrorCode.RequestTimedOut) is { } response
            ? new Attempt(ErrorCode.RequestTimedOut, response)
            : null;

    /// <summary>Returns null if no coordinator responds in time.</summary>
    private async Task<Attempt?> FetchFromCoordinatorAsync(
        RequestContext context,
        OffsetFetchRequest request,
        RaftGroupId partition
    )
    {
        using var deadline = new CancellationTokenSource(WaitMax, time);
        try
        {
            while (true)
            {
                var leader = leadership.Of(cluster.Image, partition).Leader;
                var attempt =
                    leader.IsNone ? null
                    : leader == cluster.SelfId ? await FetchLocallyAsync(context, request)
                    : await TryForwardAsync(context, request, leader, deadline.Token);
                if (attempt is { LacksCoordinator: false })
                    return attempt;
                await Task.Delay(RetryInterval, time, deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<Attempt> FetchLocallyAsync(RequestContext context, OffsetFetchRequest request)
    {
        var local = await LocalRequest.RunAsync(handler, context.Client, context.CopyHeader(), request, time);
        // Response is not null: the handler responds to every request.
        return new Attempt(local.FirstError, (OffsetFetchResponse)local.Response!);
    }

    private async Task<Attempt?> TryForwardAsync(
        RequestContext context,
        OffsetFetchRequest request,
        NodeId coordinator,
        CancellationToken deadline
    )
    {
        var call = ForwardedRequest.Write(context.Client, context.CopyHeader(), request);
        try
        {
            var reply = await peers.CallAsync(coordinator, (byte)PeerCallKind.HandleAsClient, call, deadline);
            var (error, response) = ForwardedRequest.ReadResponse(reply, context.Api, context.Version);
            return new Attempt(error, (OffsetFetchResponse)response);
        }
        catch (PeerCallException)
        {
            return null;
        }
    }

    private sealed record Attempt(ErrorCode Error, OffsetFetchResponse Response)
    {
        internal bool LacksCoordinator =>
            Error
                is ErrorCode.NotCoordinator
                    or ErrorCode.CoordinatorNotAvailable
                    or ErrorCode.CoordinatorLoadInProgress;
    }
}
