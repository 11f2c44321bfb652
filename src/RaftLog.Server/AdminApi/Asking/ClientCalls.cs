using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Handlers;
using RaftLog.Server.Requests;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// Has a broker handle a Kafka request in the name of the API's caller. Permissions, quotas and every check are then those that a client would meet
/// there. Request and answer travel as a <see cref="ForwardedRequest"/>.
/// </summary>
internal sealed class ClientCalls
{
    /// <summary>What a request that changes something gives its handler.</summary>
    internal const int ChangeTimeoutMs = 10_000;

    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ChangePatience = TimeSpan.FromMilliseconds(ChangeTimeoutMs) + ReadPatience;

    /// <summary>There is no connection to mute, so the answer of who is over a quota waits, but not until they would give up.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(3);

    private readonly HandlerServices _services;
    private readonly ApiTable _apis;
    private readonly PeerQuestion _question;

    internal ClientCalls(HandlerServices services, ApiTable apis, IPeerCalls peers, PeerCallDispatcher calls)
    {
        (_services, _apis) = (services, apis);
        _question = new PeerQuestion(PeerCallKind.HandleAsClient, AnswerAsync, services.Cluster.SelfId, peers, services.Time);
        _question.Register(calls);
    }

    /// <summary>Asks for something that changes nothing.</summary>
    /// <exception cref="ApiException">The broker does not answer.</exception>
    internal Task<TResponse> AskAsync<TResponse>(ApiRequest asker, NodeId broker, IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> => CallAsync<TResponse>(asker.Caller, broker, request, version, ReadPatience, asker.Aborted);

    /// <summary>Asks for a change, and notes in the audit trail how it ended: also when the caller has left by then.</summary>
    /// <param name="caller">Who wants it.</param>
    /// <param name="broker">Who can make it.</param>
    /// <param name="request">The request.</param>
    /// <param name="version">Its version.</param>
    /// <param name="told">What changes and how, for the audit trail.</param>
    /// <param name="outcomeOf">Finds the error in the answer.</param>
    /// <exception cref="ApiException">The broker does not answer, and may have made the change.</exception>
    internal async Task<TResponse> ChangeAsync<TResponse>(
        Caller caller, NodeId broker, IWireMessage request, short version, (string Resource, string Change) told, Func<TResponse, ErrorCode> outcomeOf)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        try
        {
            var response = await CallAsync<TResponse>(caller, broker, request, version, ChangePatience, CancellationToken.None);
            caller.Audit(TResponse.Api, told.Resource, told.Change, outcomeOf(response));
            return response;
        }
        catch (ApiException e)
        {
            caller.Audit(TResponse.Api, told.Resource, told.Change, e.Code);
            throw new ApiException(e.Status, e.Code, $"The change may or may not have been made. {e.Message}");
        }
    }

    private async Task<TResponse> CallAsync<TResponse>(
        Caller caller, NodeId broker, IWireMessage request, short version, TimeSpan patience, CancellationToken cancellationToken)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var header = new RequestHeader { RequestApiKey = TResponse.Api, RequestApiVersion = version, ClientId = Caller.ClientId };
        var answer = await _question.AskAsync(broker, Encode(caller, header, request), patience, cancellationToken);
        return (TResponse)ForwardedRequest.ReadAnswer(answer, TResponse.Api, version).Response;
    }

    private static ReadOnlyMemory<byte> Encode(Caller caller, RequestHeader header, IWireMessage request)
    {
        try
        {
            return ForwardedRequest.Write(caller.Client, header, request);
        }
        catch (MessageNotEncodableException e)
        {
            throw ApiException.Invalid($"Kafka's protocol cannot carry this: {e.Message}");
        }
    }

    private async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call)
    {
        var (client, header, request) = ForwardedRequest.Read(call);
        if (!_apis.TryGet(header.RequestApiKey, out var api)) throw new PeerCallException($"{header.RequestApiKey} is not served here.");
        var slot = new Slot();
        var context = new RequestContext(slot, client, header, _services.Time);
        if (_services.Quotas.AreSet) _services.Quotas.Received(context, call.Length);
        api.Handler.Handle(context, request);
        await slot.Answered;
        ReadOnlyMemory<byte> answer;
        try
        {
            answer = ForwardedRequest.WriteAnswer(context, context.Response ?? throw new PeerCallException($"{header.RequestApiKey} has no answer."));
        }
        finally
        {
            context.Release(); // a fetch borrows from the log
        }

        if (slot.Pause > TimeSpan.Zero) await Task.Delay(slot.Pause, _services.Time);
        return answer;
    }

    /// <summary>Stands in for a connection with one request.</summary>
    private sealed class Slot : IResponseQueue
    {
        private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Answered => _answered.Task;

        internal TimeSpan Pause { get; private set; }

        public void Completed(RequestContext request) => _answered.TrySetResult();

        public void Retain(long bytes)
        {
            // The answer is copied at once.
        }

        public TimeSpan Mute(TimeSpan duration)
        {
            var before = Pause;
            Pause = TimeSpan.FromTicks(Math.Clamp(duration.Ticks, before.Ticks, PauseMax.Ticks));
            return Pause - before;
        }
    }
}
