using System.Buffers;
using System.Threading.Channels;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;
using RaftLog.TestKit.Network;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>Relays a connection as Kafka requests and responses. Frames are passed without their size.</summary>
internal static class KafkaRelay
{
    /// <summary>Relays pipelined requests, and their responses in order, until either peer disconnects.</summary>
    /// <param name="connection">A connection to a broker.</param>
    /// <param name="client">The client's stream, which may be encrypted.</param>
    /// <param name="onRequest">Decides a request's handling. An exception closes the connection.</param>
    internal static Task RunAsync(ProxyConnection connection, Stream client, Func<byte[], Handling> onRequest)
    {
        var pending = Channel.CreateUnbounded<Handling>();
        return Task.WhenAny(
                connection.RelayAsync(FramesOf(client), ForwardRequestAsync),
                connection.RelayAsync(pending.Reader.ReadAllAsync(), RespondAsync)
            )
            .Unwrap();

        async ValueTask ForwardRequestAsync(byte[] request)
        {
            var handling = onRequest(request);
            if (handling.OwnResponse is null)
                await connection.Server.WriteAsync(KafkaFrames.Framed(request));
            await pending.Writer.WriteAsync(handling);
        }

        async ValueTask RespondAsync(Handling handling)
        {
            var response = handling.OwnResponse
                ?? await KafkaFrames.ReadAsync(connection.Server)
                ?? throw new EndOfStreamException("The broker has closed the connection.");
            if (handling.OnResponse is { } onResponse)
                response = await onResponse(response);
            await client.WriteAsync(KafkaFrames.Framed(response));
        }
    }

    internal static byte[] Encode(ApiKey api, short version, int correlationId, IWireMessage response)
    {
        var output = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteResponse(output, api, version, correlationId, response);
        return output.WrittenSpan[sizeof(int)..].ToArray();
    }

    /// <summary>Decodes a response, lets <paramref name="change"/> modify it, and encodes it again.</summary>
    internal static byte[] Rewrite<TResponse>(byte[] frame, short version, Action<TResponse> change)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var status = ResponseDecoder.TryDecode(frame, TResponse.Api, version, out var header, out var body);
        Assert.Equal(DecodeStatus.Done, status);
        var response = Assert.IsType<TResponse>(body);
        change(response);
        return Encode(TResponse.Api, version, header.CorrelationId, response);
    }

    private static async IAsyncEnumerable<byte[]> FramesOf(Stream stream)
    {
        while (await KafkaFrames.ReadAsync(stream) is { } frame)
            yield return frame;
    }

    /// <summary>The handling of one request. By default, it and its response are forwarded unchanged.</summary>
    /// <param name="OwnResponse">The proxy's own response, in which case the broker never sees the request.</param>
    /// <param name="OnResponse">Delays or replaces the response, once the earlier responses have been sent.</param>
    internal sealed record Handling(byte[]? OwnResponse = null, Func<byte[], Task<byte[]>>? OnResponse = null);
}
