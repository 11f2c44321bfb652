using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Quotas;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Forwarding;

/// <summary>
/// Wraps the handler of a controller-only API. Runs the handler locally if this broker is the controller, and otherwise forwards the request. The
/// response is relayed only after this broker has applied everything the controller had committed, so the client reads its own writes.
/// </summary>
/// <param name="cluster">Finds and calls the controller.</param>
/// <param name="quorum">Provides the voters, to resolve retried voter changes.</param>
/// <param name="quotas">Applies the throttle time of the response.</param>
/// <param name="time">The clock for timeouts.</param>
/// <param name="logger">Logs unexpected failures.</param>
/// <param name="handler">The wrapped handler.</param>
/// <param name="formatLevel">The lowest format level at which every broker, and therefore the controller, supports the API.</param>
internal sealed class ControllerHandler(
    IClusterMetadata cluster,
    IMetadataQuorum quorum,
    ClientQuotas quotas,
    TimeProvider time,
    ILogger logger,
    IRequestHandler handler,
    int formatLevel = 0)
    : IRequestHandler
{
    /// <summary>Extra time allowed for forwarding, on top of the client's timeout, which the controller enforces.</summary>
    private static readonly TimeSpan TravelMax = TimeSpan.FromSeconds(5);

    /// <summary>The wrapped handler, for requests forwarded to this broker.</summary>
    internal IRequestHandler Handler => handler;

    /// <inheritdoc/>
    public void Handle(RequestContext context, IWireMessage request)
    {
        if (cluster.Image.FormatLevel >= formatLevel) _ = HandleAsync(context, request);
        else Fail(context, request, ErrorCode.UnsupportedVersion);
    }

    /// <inheritdoc/>
    public IWireMessage? Refuse(RequestContext context, IWireMessage request, ErrorCode error) => handler.Refuse(context, request, error);

    private async Task HandleAsync(RequestContext context, IWireMessage request)
    {
        try
        {
            var header = new RequestHeader
            {
                RequestApiKey = context.Api,
                RequestApiVersion = context.Version,
                CorrelationId = context.CorrelationId,
                ClientId = context.ClientId,
            };
            var isTriedHere = cluster.IsController;
            if (!isTriedHere || !await TryHereAsync(context, header, request)) await ForwardAsync(context, header, request, isTriedHere);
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
            Requests.Log.RequestFailed(logger, context.Api, context.Version, context.Client, e);
            HandlerFailure.Answer(handler, context, request);
        }
    }

    /// <returns>False when this broker turns out not to be the controller any more.</returns>
    private async Task<bool> TryHereAsync(RequestContext context, RequestHeader header, IWireMessage request)
    {
        var attempt = await LocalRequest.RunAsync(handler, context.Client, header, request, time);
        if (attempt.FirstError == ErrorCode.NotController) return false;
        context.Note(attempt.FirstError);
        if (attempt.Response is { } response) Respond(context, response);
        else context.CloseConnection();
        return true;
    }

    private async Task ForwardAsync(RequestContext context, RequestHeader header, IWireMessage request, bool isRepeated)
    {
        var (before, started) = (cluster.Image, time.GetTimestamp());
        using var patience = new CancellationTokenSource(ControllerTimeouts.Of(request) + TravelMax, time);
        var call = ForwardedRequest.Write(context.Client, header, request);
        var answer = await cluster.CallControllerAsync(PeerCallKind.ForwardRequest, call, patience.Token);
        var (firstError, response) = ForwardedRequest.ReadAnswer(answer.Bytes, context.Api, context.Version);
        await cluster.LedAsync(before, GrownBy(response), ControllerTimeouts.LeftForLeaders(ControllerTimeouts.Of(request), time.GetElapsedTime(started)));
        if (isRepeated || answer.IsRepeated)
        {
            if (RetriedRequestErrors.Settle(request, response, quorum.Status.Configuration)) firstError = ErrorCode.None;
            else if (RetriedRequestErrors.Doubt(response)) firstError = ErrorCode.RequestTimedOut;
        }

        context.Note(firstError);
        Respond(context, response);
    }

    /// <summary>Sends the response and applies its throttle time (controller mutation quota) to the client's connection on this broker.</summary>
    private void Respond(RequestContext context, IWireMessage response)
    {
        if (response is IThrottledResponse { ThrottleTimeMs: > 0 and var pauseMs })
            quotas.Pause(context, ClientQuota.Mutations, TimeSpan.FromMilliseconds(pauseMs));
        context.Respond(response);
    }

    /// <summary>Returns the topics that may have new partitions. The client's next request to this broker will need their leaders.</summary>
    private static IEnumerable<string> GrownBy(IWireMessage response) => response switch
    {
        CreateTopicsResponse creation => creation.Topics.Select(static row => row.Name),
        CreatePartitionsResponse growth => growth.Results.Select(static row => row.Name),
        _ => [],
    };

    private void Fail(RequestContext context, IWireMessage request, ErrorCode error)
    {
        context.Note(error);
        if (handler.Refuse(context, request, error) is { } refusal) context.Respond(refusal);
        else context.CloseConnection();
    }
}
