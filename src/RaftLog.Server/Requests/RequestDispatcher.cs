using System.Buffers.Binary;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Connections;
using RaftLog.Server.Handlers;

namespace RaftLog.Server.Requests;

/// <summary>Decodes one frame and hands the request to its handler.</summary>
internal static class RequestDispatcher
{
    /// <summary>
    /// Dispatches one frame on the calling thread. The request has its place in <paramref name="answers"/> before its handler runs; the
    /// frame's memory may be reused when this returns.
    /// </summary>
    /// <returns>What is wrong with the frame, so that the connection has to be closed; null when nothing is.</returns>
    internal static Refusal? Dispatch(
        ConnectionServices services, ClientConnection connection, ResponseQueue answers, in ContiguousFrame frame, int chargedBytes)
    {
        if (connection.Client.Login is { ExpectsRawToken: true }) return DispatchToken(services, connection, answers, frame, chargedBytes);
        var status = RequestDecoder.TryReadHeader(frame.Memory, out var header, out var bodyOffset);
        if (status is DecodeStatus.Done or DecodeStatus.UnsupportedVersion && services.Apis.TryGet(header.RequestApiKey, out var api))
        {
            if (status == DecodeStatus.Done) connection.Client.NoteId(header.ClientId);
            var isUnaware = connection.Client.Login is { IsRefusalUnheard: true } && header.RequestApiKey == ApiKey.Metadata && status == DecodeStatus.Done;
            if (!isUnaware && connection.Client.Login?.Judge(header.RequestApiKey) is { } refusal)
            {
                connection.ReleaseRequestMemory(chargedBytes);
                return refusal;
            }

            var context = new RequestContext(answers, connection.Client, header, services.Time)
            {
                ChargedBytes = chargedBytes,
                Frame = frame.Payload,
                Version = status == DecodeStatus.Done ? header.RequestApiVersion : (short)0,
                IsExclusive = api.Order == RequestOrder.Exclusive,
                Fault = status == DecodeStatus.Done ? services.Faults?.Next(header.RequestApiKey, header.ClientId ?? "") : null,
            };
            if (isUnaware) return RepeatRefusal(answers, context, frame.Memory, header, bodyOffset);
            if (status == DecodeStatus.Done) return Dispatch(services, answers, api, context, frame.Memory, header, bodyOffset);
            if (header.RequestApiKey == ApiKey.ApiVersions)
            {
                // KIP-511: an answer in version 0, whose body of the request is not looked at.
                answers.Enter(context);
                context.Note(ErrorCode.UnsupportedVersion);
                context.Respond(services.Apis.UnsupportedApiVersions());
                return null;
            }
        }

        connection.ReleaseRequestMemory(chargedBytes);
        return Explain(status, header, connection.Client, frame.Memory.Span);
    }

    /// <summary>A token without a header is handled as the request that others put it in.</summary>
    private static Refusal? DispatchToken(
        ConnectionServices services, ClientConnection connection, ResponseQueue answers, in ContiguousFrame frame, int chargedBytes)
    {
        services.Apis.TryGet(ApiKey.SaslAuthenticate, out var api);
        Invariant.Check(api is not null);
        var context = new RequestContext(answers, connection.Client, new RequestHeader { RequestApiKey = ApiKey.SaslAuthenticate }, services.Time)
        {
            ChargedBytes = chargedBytes,
            IsExclusive = true,
            IsRawToken = true,
        };
        answers.Enter(context);
        Handle(services, answers, api, context, new SaslAuthenticateRequest { AuthBytes = frame.Memory }, frame.Memory.Length);
        return null;
    }

    /// <summary>
    /// kafkajs overlooks that its token was refused and asks for metadata. A closed connection it would try again until it gives up, so each topic gets the
    /// error. No handler is asked: the answer says nothing of the cluster.
    /// </summary>
    private static Refusal? RepeatRefusal(ResponseQueue answers, RequestContext context, ReadOnlyMemory<byte> frame, RequestHeader header, int bodyOffset)
    {
        const ErrorCode Error = ErrorCode.SaslAuthenticationFailed;
        const int TopicsMax = 1000; // the client is not authenticated
        answers.Enter(context);
        var isRead = RequestDecoder.TryReadBody(frame, header, bodyOffset, out var request, out _, TopicsMax) == DecodeStatus.Done;
        var asked = isRead ? (request as MetadataRequest)?.Topics : null;
        context.EndsWith = ConnectionEnd.LoginFailed;
        context.Note(Error);
        context.Respond(new MetadataResponse { Topics = asked?.ConvertAll(static topic => new MetadataResponse.Topic { Name = topic.Name ?? "", ErrorCode = Error }) ?? [] });
        return null;
    }

    private static Refusal Explain(DecodeStatus status, RequestHeader header, ClientIdentity client, ReadOnlySpan<byte> frame)
    {
        // Read as a header, credentials would end up in the log.
        if (ForeignProtocol.IsSaslToken(frame)) return Refusal.Sasl(client);
        client.NoteId(header.ClientId);
        return status switch
        {
            DecodeStatus.Malformed => new Refusal("a malformed request header"),
            DecodeStatus.UnsupportedVersion => Refusal.Version(header.RequestApiKey, header.RequestApiVersion),
            DecodeStatus.UnknownApi => new Refusal("a request for an API that does not exist here", $": number {BinaryPrimitives.ReadInt16BigEndian(frame)}"),
            _ => new Refusal($"a request for {header.RequestApiKey}", ", which is not served; clients learn from ApiVersions what is"),
        };
    }

    private static Refusal? Dispatch(
        ConnectionServices services,
        ResponseQueue answers,
        ServedApi api,
        RequestContext context,
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset)
    {
        answers.Enter(context);
        var status = RequestDecoder.TryReadBody(frame, header, bodyOffset, out var request, out var problem, services.Options.RequestElementsMax);
        if (status != DecodeStatus.Done)
        {
            // Everything before it is still answered; the place it took closes the connection.
            context.CloseConnection();
            if (status == DecodeStatus.TooManyElements) return new Refusal($"a {header.RequestApiKey} request that is too large", $": {problem?.TrimEnd('.')}");
            return new Refusal($"a malformed {header.RequestApiKey} request of version {header.RequestApiVersion}", $": {problem}");
        }

        Handle(services, answers, api, context, request!, frame.Length); // decoded, so not null
        return null;
    }

    private static void Handle(
        ConnectionServices services, ResponseQueue answers, ServedApi api, RequestContext context, IWireMessage request, int requestBytes)
    {
        try
        {
            if (context.IsExclusive) answers.PutTogetherWhatWaits();
            DuplicateResources.RemoveFrom(request);
            services.Audit?.Watch(context, request);
            if (services.Quotas.AreSet) services.Quotas.Received(context, requestBytes);
            if (services.Faults?.CutOff(context.Api, context.ClientId) is not null) context.CloseConnection();
            else if (context.Fault is { Error: not ErrorCode.None and var error }) HandlerFailure.Answer(api.Handler, context, request, error);
            else api.Handler.Handle(context, request);
            context.Handled();
            if (services.Quotas.AreSet) services.Quotas.Spent(context, context.Age);
        }
#pragma warning disable CA1031 // The request's one seam: a handler that breaks answers its client and leaves the connection intact.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(services, api.Handler, context, request, e);
        }
    }

    /// <summary>Answers a request whose handler threw with that API's error, so that the client does not wait for nothing (KP-5).</summary>
    private static void Fail(
        ConnectionServices services, IRequestHandler handler, RequestContext context, IWireMessage request, Exception exception)
    {
        Log.RequestFailed(services.Logger, context.Api, context.Version, context.Client, exception);
        HandlerFailure.Answer(handler, context, request);
    }
}
