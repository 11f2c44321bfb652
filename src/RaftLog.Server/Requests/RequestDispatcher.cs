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
    /// Dispatches one frame on the calling thread. The request is queued in <paramref name="answers"/> before its handler runs. The frame's memory
    /// may be reused after this returns.
    /// </summary>
    /// <returns>A protocol violation that requires closing the connection, or null.</returns>
    internal static ProtocolViolation? Dispatch(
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
                // KIP-511: respond in v0 without parsing the request body.
                answers.Enter(context);
                context.Note(ErrorCode.UnsupportedVersion);
                context.Respond(services.Apis.UnsupportedApiVersions());
                return null;
            }
        }

        connection.ReleaseRequestMemory(chargedBytes);
        return Explain(status, header, connection.Client, frame.Memory.Span);
    }

    /// <summary>Handles a raw SASL token as a SaslAuthenticate request.</summary>
    private static ProtocolViolation? DispatchToken(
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
    /// Works around kafkajs, which ignores a rejected token and requests metadata. It would keep retrying a closed connection, so return the
    /// authentication error for each topic. No handler runs, so the response reveals nothing about the cluster.
    /// </summary>
    private static ProtocolViolation? RepeatRefusal(ResponseQueue answers, RequestContext context, ReadOnlyMemory<byte> frame, RequestHeader header, int bodyOffset)
    {
        const ErrorCode Error = ErrorCode.SaslAuthenticationFailed;
        const int TopicsMax = 1000; // the client is not authenticated
        answers.Enter(context);
        var isRead = RequestDecoder.TryReadBody(frame, header, bodyOffset, out var request, out _, TopicsMax) == DecodeStatus.Done;
        var asked = isRead ? (request as MetadataRequest)?.Topics : null;
        context.EndsWith = ConnectionCloseReason.LoginFailed;
        context.Note(Error);
        context.Respond(new MetadataResponse { Topics = asked?.ConvertAll(static topic => new MetadataResponse.Topic { Name = topic.Name ?? "", ErrorCode = Error }) ?? [] });
        return null;
    }

    private static ProtocolViolation Explain(DecodeStatus status, RequestHeader header, ClientIdentity client, ReadOnlySpan<byte> frame)
    {
        // Detect SASL tokens first: parsed as a header, their credentials would be logged.
        if (ForeignProtocol.IsSaslToken(frame)) return ProtocolViolation.Sasl(client);
        client.NoteId(header.ClientId);
        return status switch
        {
            DecodeStatus.Malformed => new ProtocolViolation("a malformed request header"),
            DecodeStatus.UnsupportedVersion => ProtocolViolation.Version(header.RequestApiKey, header.RequestApiVersion),
            DecodeStatus.UnknownApi => new ProtocolViolation("a request for an unknown API", $": API key {BinaryPrimitives.ReadInt16BigEndian(frame)}"),
            _ => new ProtocolViolation($"a request for {header.RequestApiKey}", ", which is not supported; ApiVersions lists the supported APIs"),
        };
    }

    private static ProtocolViolation? Dispatch(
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
            // Earlier requests still get their responses; the connection closes when the queue reaches this request.
            context.CloseConnection();
            if (status == DecodeStatus.TooManyElements) return new ProtocolViolation($"a {header.RequestApiKey} request that is too large", $": {problem?.TrimEnd('.')}");
            return new ProtocolViolation($"a malformed {header.RequestApiKey} request of version {header.RequestApiVersion}", $": {problem}");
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
#pragma warning disable CA1031 // Exception boundary: a handler failure becomes an error response, and the connection stays open.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(services, api.Handler, context, request, e);
        }
    }

    /// <summary>Sends an error response when a handler throws, so that the client is not left waiting (KP-5).</summary>
    private static void Fail(
        ConnectionServices services, IRequestHandler handler, RequestContext context, IWireMessage request, Exception exception)
    {
        Requests.Log.RequestFailed(services.Logger, context.Api, context.Version, context.Client, exception);
        HandlerFailure.Answer(handler, context, request);
    }
}
