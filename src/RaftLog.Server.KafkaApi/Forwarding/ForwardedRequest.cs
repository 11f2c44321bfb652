using System.Buffers;
using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>A client request forwarded between brokers, with the client's identity.</summary>
/// <remarks>
/// <code>
/// request   version(1) listener principal address : compact strings | port : int32 | Kafka request header and body
///           version 2 has count : int32 | groups : compact strings, after the port
/// response  first error : int16 | Kafka response header and body
/// </code>
/// The principal is trusted because the caller has authenticated as a broker of this cluster. The first error is
/// recorded by the handler, for the forwarding broker's metrics.
/// </remarks>
internal sealed record ForwardedRequest(ClientIdentity Client, RequestHeader Header, IWireMessage Body)
{
    private const byte EnvelopeVersion = 1;

    /// <summary>Only for a client with groups.</summary>
    private const byte GroupsEnvelopeVersion = 2;

    /// <summary>
    /// The size prefix of a Kafka frame. It is stripped because the peer protocol already carries the length.
    /// </summary>
    private const int FrameSizeBytes = sizeof(int);

    internal static ReadOnlyMemory<byte> Write(ClientIdentity client, RequestHeader header, IWireMessage body)
    {
        var output = new ArrayBufferWriter<byte>(256);
        var writer = new KafkaWriter(output);
        writer.WriteRaw(client.Groups.IsEmpty ? [EnvelopeVersion] : [GroupsEnvelopeVersion]);
        writer.WriteString(client.Listener, flexible: true);
        writer.WriteString(client.Principal, flexible: true);
        writer.WriteString(client.Address.Address.ToString(), flexible: true);
        writer.WriteInt32(client.Address.Port);
        if (!client.Groups.IsEmpty)
            writer.WriteInt32(client.Groups.Length);
        foreach (var group in client.Groups)
            writer.WriteString(group, flexible: true);
        writer.WriteRaw(
            Frame(frame =>
                FrameEncoder.WriteRequest(
                    frame,
                    header.RequestApiKey,
                    header.RequestApiVersion,
                    header.CorrelationId,
                    header.ClientId,
                    body
                )
            )
        );
        writer.Complete();
        return output.WrittenMemory;
    }

    /// <summary>Reads a request.</summary>
    /// <exception cref="InvalidDataException">
    /// The request is malformed or has an unsupported envelope version.
    /// </exception>
    internal static ForwardedRequest Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var reader = new KafkaReader(bytes);
            var version = (byte)reader.ReadInt8();
            if (version is not (EnvelopeVersion or GroupsEnvelopeVersion))
                throw new InvalidDataException(
                    $"Unsupported forwarded request version {version}; this release supports versions up to {GroupsEnvelopeVersion}."
                );
            var listener = reader.ReadString(flexible: true);
            var principal = reader.ReadString(flexible: true);
            var address = reader.ReadString(flexible: true);
            var port = reader.ReadInt32();
            if (!IPAddress.TryParse(address, out var ip) || port is < IPEndPoint.MinPort or > IPEndPoint.MaxPort)
                throw new InvalidDataException("The forwarded request has an invalid client address.");
            List<string> groups = [];
            for (var left = version == GroupsEnvelopeVersion ? reader.ReadInt32() : 0; left > 0; left--)
                groups.Add(reader.ReadString(flexible: true));
            var status = RequestDecoder.TryDecode(bytes[reader.Position..], out var header, out var body);
            if (status != DecodeStatus.Done)
                throw new InvalidDataException($"Cannot decode the forwarded request: {status}.");
            // body is not null: the decode status is Done.
            return new ForwardedRequest(
                new ClientIdentity(listener, new IPEndPoint(ip, port)) { Principal = principal, Groups = [.. groups] },
                header,
                body!
            );
        }
        catch (MalformedMessageException e)
        {
            throw new InvalidDataException($"Malformed forwarded request: {e.Message}", e);
        }
    }

    internal static ReadOnlyMemory<byte> WriteResponse(RequestContext context, IWireMessage response)
    {
        var output = new ArrayBufferWriter<byte>(256);
        var writer = new KafkaWriter(output);
        writer.WriteInt16((short)context.FirstError);
        writer.WriteRaw(
            Frame(frame =>
                FrameEncoder.WriteResponse(frame, context.Api, context.Version, context.CorrelationId, response)
            )
        );
        writer.Complete();
        return output.WrittenMemory;
    }

    /// <summary>Decodes a response of the given API and version.</summary>
    /// <exception cref="InvalidDataException">The response is malformed.</exception>
    internal static (ErrorCode FirstError, IWireMessage Response) ReadResponse(
        ReadOnlyMemory<byte> bytes,
        ApiKey api,
        short version
    )
    {
        try
        {
            var reader = new KafkaReader(bytes);
            var firstError = (ErrorCode)reader.ReadInt16();
            var status = ResponseDecoder.TryDecode(bytes[reader.Position..], api, version, out _, out var response);
            return status == DecodeStatus.Done
                ? (firstError, response!) // response is not null when the status is Done.
                : throw new InvalidDataException($"Cannot decode the response to a forwarded {api} request: {status}.");
        }
        catch (MalformedMessageException e)
        {
            throw new InvalidDataException($"Malformed response to a forwarded {api} request: {e.Message}", e);
        }
    }

    private static ReadOnlySpan<byte> Frame(Action<IBufferWriter<byte>> write)
    {
        var frame = new ArrayBufferWriter<byte>(256);
        write(frame);
        return frame.WrittenSpan[FrameSizeBytes..];
    }
}
