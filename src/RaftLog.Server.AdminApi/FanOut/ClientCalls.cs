using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Sends a Kafka request to a broker on behalf of the admin API's caller, so the same ACLs, quotas and validation apply
/// as for a Kafka client. The request and response are encoded by <see cref="ForwardedRequest"/>.
/// </summary>
internal sealed class ClientCalls
{
    /// <summary>The timeout passed to the handler in mutating requests.</summary>
    internal const int ChangeTimeoutMs = 10_000;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMilliseconds(ChangeTimeoutMs) + ReadTimeout;

    /// <summary>
    /// The maximum throttle delay. An admin API call has no Kafka connection to mute, so throttling delays the response
    /// instead. The delay must stay below the request timeout, so a produce that needs a longer delay is rejected.
    /// </summary>
    private static readonly TimeSpan ThrottleMax = TimeSpan.FromSeconds(3);

    private readonly ClientQuotas _quotas;
    private readonly TimeProvider _time;
    private readonly ApiTable _apis;
    private readonly AdminPeerCall _peerCall;

    internal ClientCalls(
        NodeId selfId,
        ApiTable apis,
        ClientQuotas quotas,
        IPeerCalls peers,
        PeerCallDispatcher calls,
        TimeProvider time
    )
    {
        (_apis, _quotas, _time) = (apis, quotas, time);
        _peerCall = new AdminPeerCall(PeerCallKind.HandleAsClient, HandleAsync, selfId, peers, time);
        _peerCall.Register(calls);
    }

    /// <summary>Sends a read-only request.</summary>
    /// <exception cref="ApiException">The broker does not respond.</exception>
    internal Task<TResponse> QueryAsync<TResponse>(
        Caller caller,
        NodeId broker,
        IWireMessage request,
        short version,
        CancellationToken aborted
    )
        where TResponse : class, IKafkaMessage<TResponse> =>
        CallAsync<TResponse>(caller, broker, request, version, ReadTimeout, aborted);

    /// <summary>
    /// Sends a mutating request and records its outcome in the audit log, even if the caller has disconnected.
    /// </summary>
    /// <param name="caller">The caller that requested the change.</param>
    /// <param name="broker">The broker that handles the request.</param>
    /// <param name="version">The API version.</param>
    /// <param name="audit">The resource and the change, for the audit log.</param>
    /// <param name="outcomeOf">Extracts the error code from the response.</param>
    /// <exception cref="ApiException">The broker does not respond. It may have applied the change.</exception>
    internal Task<TResponse> ChangeAsync<TResponse>(
        Caller caller,
        NodeId broker,
        IWireMessage request,
        short version,
        (string Resource, string Change) audit,
        Func<TResponse, ErrorCode> outcomeOf
    )
        where TResponse : class, IKafkaMessage<TResponse> =>
        CallAuditedAsync<TResponse>(caller, broker, request, version, audit, response =>
            [new(audit.Resource, audit.Change, outcomeOf(response))]
        );

    /// <summary>
    /// Sends a mutating request, and writes the same audit events as a Kafka listener does for that request. A
    /// validate-only request is not audited. Without a response, the event names <paramref name="resource"/>.
    /// </summary>
    /// <exception cref="ApiException">The broker does not respond. It may have applied the change.</exception>
    internal Task<TResponse> ChangeAsync<TResponse>(
        Caller caller,
        NodeId broker,
        IWireMessage request,
        short version,
        string resource,
        CancellationToken aborted
    )
        where TResponse : class, IKafkaMessage<TResponse> =>
        AuditedChanges.IsAudited(request)
            ? CallAuditedAsync<TResponse>(caller, broker, request, version, (resource, ""), response =>
                AuditedChanges.Of(request, response)
            )
            : QueryAsync<TResponse>(caller, broker, request, version, aborted);

    private async Task<TResponse> CallAuditedAsync<TResponse>(
        Caller caller,
        NodeId broker,
        IWireMessage request,
        short version,
        (string Resource, string Change) audit,
        Func<TResponse, IEnumerable<AuditedChanges.Row>> eventsOf
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        try
        {
            var response = await CallAsync<TResponse>(
                caller,
                broker,
                request,
                version,
                ChangeTimeout,
                CancellationToken.None
            );
            foreach (var (resource, change, outcome) in eventsOf(response))
                caller.Audit(TResponse.Api, resource.Length > 0 ? resource : audit.Resource, change, outcome);
            return response;
        }
        catch (ApiException e)
        {
            caller.Audit(TResponse.Api, audit.Resource, audit.Change, e.Code);
            throw new ApiException(e.Status, e.Code, $"The change may or may not have been made. {e.Message}");
        }
    }

    private async Task<TResponse> CallAsync<TResponse>(
        Caller caller,
        NodeId broker,
        IWireMessage request,
        short version,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var header = new RequestHeader
        {
            RequestApiKey = TResponse.Api,
            RequestApiVersion = version,
            ClientId = Caller.ClientId,
        };
        var responseBytes = await _peerCall.SendAsync(
            broker,
            Encode(caller, header, request),
            timeout,
            cancellationToken
        );
        return (TResponse)ForwardedRequest.ReadResponse(responseBytes, TResponse.Api, version).Response;
    }

    private static ReadOnlyMemory<byte> Encode(Caller caller, RequestHeader header, IWireMessage request)
    {
        try
        {
            return ForwardedRequest.Write(caller.Client, header, request);
        }
        catch (MessageNotEncodableException e)
        {
            throw ApiException.Invalid($"The request cannot be encoded in the Kafka protocol: {e.Message}");
        }
    }

    private async Task<ReadOnlyMemory<byte>> HandleAsync(ReadOnlyMemory<byte> call)
    {
        var (client, header, request) = ForwardedRequest.Read(call);
        if (!_apis.TryGet(header.RequestApiKey, out var api))
            throw new PeerCallException($"{header.RequestApiKey} is not supported by this broker.");
        var slot = new SingleResponseQueue();
        var context = new RequestContext(slot, client, header, _time);
        if (_quotas.ProduceDebtOf(context) > ThrottleMax)
        {
            HandlerFailure.Respond(api.Handler, context, request, ErrorCode.ThrottlingQuotaExceeded);
        }
        else
        {
            _quotas.RecordReceived(context, call.Length);
            api.Handler.Handle(context, request);
        }

        await slot.Completion;
        ReadOnlyMemory<byte> responseBytes;
        try
        {
            responseBytes = ForwardedRequest.WriteResponse(
                context,
                context.Response ?? throw new PeerCallException($"{header.RequestApiKey} produced no response.")
            );
        }
        finally
        {
            context.Release(); // a fetch response holds log buffers
        }

        if (slot.ThrottleTime > TimeSpan.Zero)
            await Task.Delay(slot.ThrottleTime, _time);
        return responseBytes;
    }

    /// <summary>A response queue for a single request, used in place of a connection.</summary>
    private sealed class SingleResponseQueue : ConnectionlessResponseQueue
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Completion => _completion.Task;

        internal TimeSpan ThrottleTime { get; private set; }

        public override void Completed(RequestContext request) => _completion.TrySetResult();

        public override TimeSpan Mute(TimeSpan duration)
        {
            var before = ThrottleTime;
            ThrottleTime = TimeSpan.FromTicks(Math.Clamp(duration.Ticks, before.Ticks, ThrottleMax.Ticks));
            return ThrottleTime - before;
        }
    }
}
