using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>
/// Wraps the handler of a controller-only API. Runs the handler locally if this broker is the controller, and otherwise
/// forwards the request. The response is relayed only after this broker has applied everything the controller had
/// committed, so the client reads its own writes.
/// </summary>
/// <param name="cluster">Finds and calls the controller.</param>
/// <param name="quorum">Provides the voters, to resolve retried voter changes.</param>
/// <param name="quotas">Applies the throttle time of the response.</param>
/// <param name="time">The clock for timeouts.</param>
/// <param name="logger">Logs unexpected failures.</param>
/// <param name="handler">The wrapped handler.</param>
internal sealed class ControllerHandler(
    IClusterMetadata cluster,
    IMetadataQuorum quorum,
    ClientQuotas quotas,
    TimeProvider time,
    ILogger logger,
    IRequestHandler handler
) : IRequestHandler
{
    /// <summary>
    /// Extra time allowed for forwarding, on top of the client's timeout, which the controller enforces.
    /// </summary>
    private static readonly TimeSpan NetworkAllowance = TimeSpan.FromSeconds(5);

    /// <summary>The wrapped handler, for requests forwarded to this broker.</summary>
    internal IRequestHandler Handler => handler;

    public void Handle(RequestContext context, IWireMessage request) => _ = HandleAsync(context, request);

    public IWireMessage? BuildErrorResponse(RequestContext context, IWireMessage request, ErrorCode error) =>
        handler.BuildErrorResponse(context, request, error);

    private async Task HandleAsync(RequestContext context, IWireMessage request)
    {
        try
        {
            var header = context.CopyHeader();
            var isTriedLocally = cluster.IsController;
            if (!isTriedLocally || !await TryLocallyAsync(context, header, request))
                await ForwardAsync(context, header, request, isTriedLocally);
        }
        catch (MetadataUnavailableException e)
        {
            Fail(context, request, e.Error);
        }
        catch (OperationCanceledException)
        {
            // The client's own timeout has passed. Its request may still be carried out.
            Fail(context, request, ErrorCode.RequestTimedOut);
        }
#pragma warning disable CA1031 // The request's exception boundary; see RequestDispatcher.
        catch (Exception e)
#pragma warning restore CA1031
        {
            HandlerFailure.Report(logger, handler, context, request, e);
        }
    }

    /// <returns>False if this broker is no longer the controller.</returns>
    private async Task<bool> TryLocallyAsync(RequestContext context, RequestHeader header, IWireMessage request)
    {
        var attempt = await LocalRequest.RunAsync(handler, context.Client, header, request, time);
        if (attempt.FirstError == ErrorCode.NotController)
            return false;
        context.RecordError(attempt.FirstError);
        if (attempt.Response is { } response)
            Respond(context, response);
        else
            context.CloseConnection();
        return true;
    }

    private async Task ForwardAsync(RequestContext context, RequestHeader header, IWireMessage request, bool isRetry)
    {
        var (before, started) = (cluster.Image, time.GetTimestamp());
        using var deadline = new CancellationTokenSource(ControllerTimeouts.Of(request) + NetworkAllowance, time);
        var call = ForwardedRequest.Write(context.Client, header, request);
        var reply = await cluster.CallControllerAsync(PeerCallKind.ForwardRequest, call, deadline.Token);
        var (firstError, response) = ForwardedRequest.ReadResponse(reply.Bytes, context.Api, context.Version);
        await cluster.WaitForLeadersAsync(
            before,
            TopicsWithNewPartitions(response),
            ControllerTimeouts.RemainingLeaderWait(ControllerTimeouts.Of(request), time.GetElapsedTime(started))
        );
        if (isRetry || reply.IsRetried)
        {
            if (RetriedRequestErrors.TryResolveVoterChange(request, response, quorum.Status.Configuration))
                firstError = ErrorCode.None;
            else if (RetriedRequestErrors.ReplaceAmbiguousErrors(response))
                firstError = ErrorCode.RequestTimedOut;
        }

        context.RecordError(firstError);
        Respond(context, response);
    }

    /// <summary>
    /// Sends the response and applies its throttle time (controller mutation quota) to the client's connection on this
    /// broker.
    /// </summary>
    private void Respond(RequestContext context, IWireMessage response)
    {
        if (response is IThrottledResponse { ThrottleTimeMs: > 0 and var throttleMs })
            quotas.Throttle(context, ClientQuota.Mutations, TimeSpan.FromMilliseconds(throttleMs));
        context.Respond(response);
    }

    /// <summary>
    /// Returns the topics that may have new partitions. The client's next request to this broker will need their
    /// leaders.
    /// </summary>
    private static IEnumerable<string> TopicsWithNewPartitions(IWireMessage response) =>
        response switch
        {
            CreateTopicsResponse creation => creation.Topics.Select(static row => row.Name),
            CreatePartitionsResponse growth => growth.Results.Select(static row => row.Name),
            _ => [],
        };

    private void Fail(RequestContext context, IWireMessage request, ErrorCode error)
    {
        context.RecordError(error);
        if (handler.BuildErrorResponse(context, request, error) is { } rejection)
            context.Respond(rejection);
        else
            context.CloseConnection();
    }
}
