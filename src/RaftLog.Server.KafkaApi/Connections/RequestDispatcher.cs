using System.Buffers.Binary;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>Decodes one frame and hands the request to its handler.</summary>
internal static class RequestDispatcher
{
    /// <summary>
    /// Dispatches one frame on the calling thread. The request is queued in <paramref name="responses"/> before its
    /// handler runs. The frame's memory may be reused after this returns.
    /// </summary>
    /// <returns>A protocol violation that requires closing the connection, or null.</returns>
    internal static ProtocolViolation? Dispatch(
        ConnectionServices services,
        ClientConnection connection,
        ResponseQueue responses,
        in ContiguousFrame frame,
        int chargedBytes
    )
    {
        using var nonBlocking = NonBlockingScope.Enter();
        if (connection.Client.Sasl is { ExpectsRawToken: true })
            return DispatchToken(services, connection, responses, frame, chargedBytes);
        var status = RequestDecoder.TryReadHeader(frame.Memory, out var header, out var bodyOffset);
        if (
            status is DecodeStatus.Done or DecodeStatus.UnsupportedVersion
            && services.Apis.TryGet(header.RequestApiKey, out var api)
        )
        {
            var handler = status == DecodeStatus.Done ? api.HandlerOf(header.RequestApiVersion) : null;
            if (handler is null)
                status = DecodeStatus.UnsupportedVersion;
            else
                connection.Client.RecordClientId(header.ClientId);
            var missedAuthenticationError =
                connection.Client.Sasl is { IsFailureUnacknowledged: true }
                && header.RequestApiKey == ApiKey.Metadata
                && status == DecodeStatus.Done;
            if (
                !missedAuthenticationError
                && connection.Client.Sasl?.CheckRequest(header.RequestApiKey) is { } violation
            )
            {
                connection.ReleaseRequestMemory(chargedBytes);
                return violation;
            }

            var context = new RequestContext(responses, connection.Client, header, services.Time)
            {
                ChargedBytes = chargedBytes,
                Frame = frame.Payload,
                Version = status == DecodeStatus.Done ? header.RequestApiVersion : (short)0,
                IsExclusive = api.Order == RequestOrder.Exclusive,
                Fault =
                    status == DecodeStatus.Done
                        ? services.Faults?.Next(header.RequestApiKey, header.ClientId ?? "")
                        : null,
            };
            if (missedAuthenticationError)
                return RepeatAuthenticationError(responses, context, frame.Memory, header, bodyOffset);
            if (handler is not null)
                return Dispatch(services, responses, handler, context, frame.Memory, header, bodyOffset);
            if (header.RequestApiKey == ApiKey.ApiVersions)
            {
                // KIP-511: respond in v0 without parsing the request body.
                responses.Enqueue(context);
                context.RecordError(ErrorCode.UnsupportedVersion);
                context.Respond(services.Apis.UnsupportedApiVersions());
                return null;
            }
        }

        connection.ReleaseRequestMemory(chargedBytes);
        return ViolationOf(status, header, connection.Client, frame.Memory.Span);
    }

    /// <summary>Handles a raw SASL token as a SaslAuthenticate request.</summary>
    private static ProtocolViolation? DispatchToken(
        ConnectionServices services,
        ClientConnection connection,
        ResponseQueue responses,
        in ContiguousFrame frame,
        int chargedBytes
    )
    {
        services.Apis.TryGet(ApiKey.SaslAuthenticate, out var api);
        Invariant.Check(api is not null);
        var context = new RequestContext(
            responses,
            connection.Client,
            new RequestHeader { RequestApiKey = ApiKey.SaslAuthenticate },
            services.Time
        )
        {
            ChargedBytes = chargedBytes,
            IsExclusive = true,
            IsRawToken = true,
        };
        responses.Enqueue(context);
        Handle(
            services,
            responses,
            api.Handler,
            context,
            new SaslAuthenticateRequest { AuthBytes = frame.Memory },
            frame.Memory.Length
        );
        return null;
    }

    /// <summary>
    /// Works around kafkajs, which ignores a rejected token and requests metadata. If the broker closed the connection,
    /// kafkajs would keep retrying, so return the authentication error for each topic. No handler runs, so the response
    /// reveals nothing about the cluster.
    /// </summary>
    private static ProtocolViolation? RepeatAuthenticationError(
        ResponseQueue responses,
        RequestContext context,
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset
    )
    {
        const ErrorCode Error = ErrorCode.SaslAuthenticationFailed;
        const int TopicsMax = 1000; // Limits the work done for an unauthenticated client.
        responses.Enqueue(context);
        var isRead =
            RequestDecoder.TryReadBody(frame, header, bodyOffset, out var request, out _, TopicsMax)
            == DecodeStatus.Done;
        var requested = isRead ? (request as MetadataRequest)?.Topics : null;
        context.CloseReason = ConnectionCloseReason.LoginFailed;
        context.RecordError(Error);
        context.Respond(
            new MetadataResponse
            {
                Topics = requested?.ConvertAll(static topic => new MetadataResponse.Topic
                {
                    Name = topic.Name ?? "",
                    ErrorCode = Error,
                }) ?? [],
            }
        );
        return null;
    }

    private static ProtocolViolation ViolationOf(
        DecodeStatus status,
        RequestHeader header,
        ClientIdentity client,
        ReadOnlySpan<byte> frame
    )
    {
        // Detect SASL tokens first. If a token were parsed as a request header, its credentials would be logged.
        if (ForeignProtocol.IsSaslToken(frame))
            return ProtocolViolation.Sasl(client);
        client.RecordClientId(header.ClientId);
        return status switch
        {
            DecodeStatus.Malformed => new ProtocolViolation("a malformed request header"),
            DecodeStatus.UnsupportedVersion => ProtocolViolation.Version(
                header.RequestApiKey,
                header.RequestApiVersion
            ),
            DecodeStatus.UnknownApi => new ProtocolViolation(
                "a request for an unknown API",
                $": API key {BinaryPrimitives.ReadInt16BigEndian(frame)}"
            ),
            _ => new ProtocolViolation(
                $"a request for {header.RequestApiKey}",
                ", which is not supported; ApiVersions lists the supported APIs"
            ),
        };
    }

    private static ProtocolViolation? Dispatch(
        ConnectionServices services,
        ResponseQueue responses,
        IRequestHandler handler,
        RequestContext context,
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset
    )
    {
        responses.Enqueue(context);
        var status = RequestDecoder.TryReadBody(
            frame,
            header,
            bodyOffset,
            out var request,
            out var problem,
            services.Options.RequestElementsMax
        );
        if (status != DecodeStatus.Done)
        {
            // Earlier requests still get their responses; the connection closes when the queue reaches this request.
            context.CloseConnection();
            if (status == DecodeStatus.TooManyElements)
                return new ProtocolViolation(
                    $"a {header.RequestApiKey} request that is too large",
                    $": {problem?.TrimEnd('.')}"
                );
            return new ProtocolViolation(
                $"a malformed {header.RequestApiKey} request of version {header.RequestApiVersion}",
                $": {problem}"
            );
        }

        // request is not null: it was decoded successfully.
        Handle(services, responses, handler, context, request!, frame.Length);
        return null;
    }

    private static void Handle(
        ConnectionServices services,
        ResponseQueue responses,
        IRequestHandler handler,
        RequestContext context,
        IWireMessage request,
        int requestBytes
    )
    {
        try
        {
            if (context.IsExclusive)
                responses.BuildDeferredResponses();
            DuplicateResources.RemoveFrom(request);
            services.Audit?.AuditOnResponse(context, request);
            if (services.Quotas.AreSet)
                services.Quotas.RecordReceived(context, requestBytes);
            if (services.Faults?.CutOff(context.Api, context.ClientId) is not null)
                context.CloseConnection();
            else if (context.Fault is { Error: not ErrorCode.None and var error })
                HandlerFailure.Respond(handler, context, request, error);
            else
                handler.Handle(context, request);
            context.MarkHandled();
            if (services.Quotas.AreSet)
                services.Quotas.RecordRequestTime(context, context.Age);
        }
        // Exception boundary: a handler failure becomes an error response, and the connection stays open.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            HandlerFailure.Report(services.Logger, handler, context, request, e);
        }
    }
}
