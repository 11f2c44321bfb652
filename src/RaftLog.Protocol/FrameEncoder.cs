using System.Buffers;

namespace RaftLog.Protocol;

/// <summary>Writes whole frames: int32 size, header, body. The size is computed first, so nothing is buffered or
/// patched.</summary>
public static class FrameEncoder
{
    private const int SizeBytes = sizeof(int);

    /// <summary>Writes the response to a request of <paramref name="version"/>.</summary>
    /// <returns>The bytes written, size included.</returns>
    /// <exception cref="MessageNotEncodableException">The response cannot be written in that version; nothing has been
    /// written.</exception>
    public static int WriteResponse(
        IBufferWriter<byte> output,
        ApiKey api,
        short version,
        int correlationId,
        IWireMessage response
    )
    {
        var headerVersion = Apis.ResponseHeaderVersion(api, version);
        var header = new ResponseHeader { CorrelationId = correlationId };
        return Write(output, header, headerVersion, response, version);
    }

    /// <summary>Writes a request.</summary>
    /// <returns>The bytes written, size included.</returns>
    /// <exception cref="MessageNotEncodableException">The request cannot be written in that version; nothing has been
    /// written.</exception>
    public static int WriteRequest(
        IBufferWriter<byte> output,
        ApiKey api,
        short version,
        int correlationId,
        string? clientId,
        IWireMessage request
    )
    {
        var header = new RequestHeader
        {
            RequestApiKey = api,
            RequestApiVersion = version,
            CorrelationId = correlationId,
            ClientId = clientId,
        };
        return WriteRequest(output, header, request);
    }

    /// <summary>
    /// Writes a request, taking its API key and version from the header. The caller may reuse the header.
    /// </summary>
    /// <returns>The bytes written, size included.</returns>
    /// <exception cref="MessageNotEncodableException">The request cannot be written in that version; nothing has been
    /// written.</exception>
    public static int WriteRequest(IBufferWriter<byte> output, RequestHeader header, IWireMessage request)
    {
        var (api, version) = (header.RequestApiKey, header.RequestApiVersion);
        return Write(output, header, Apis.RequestHeaderVersion(api, version), request, version);
    }

    /// <summary>
    /// Writes a SASL token as clients expect it after version 0 of SaslHandshake: size and content, and no header.
    /// </summary>
    public static void WriteToken(IBufferWriter<byte> output, ReadOnlySpan<byte> token)
    {
        var writer = new KafkaWriter(output);
        writer.WriteInt32(token.Length);
        writer.WriteRaw(token);
        writer.Complete();
    }

    private static int Write(
        IBufferWriter<byte> output,
        IWireMessage header,
        short headerVersion,
        IWireMessage body,
        short version
    )
    {
        var size = checked(header.ComputeSize(headerVersion) + body.ComputeSize(version));
        var writer = new KafkaWriter(output);
        writer.WriteInt32(size);
        header.Write(ref writer, headerVersion);
        body.Write(ref writer, version);
        writer.Complete();
        Invariant.Check(writer.Written == size + SizeBytes);
        return size + SizeBytes;
    }
}
