using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using RaftLog.Protocol;

namespace RaftLog.Chaos.Clusters;

/// <summary>Sends requests that the client library does not support, on a dedicated connection.</summary>
internal static class KafkaCall
{
    private const int ResponseBytesMax = 64 << 20;
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30);

    /// <exception cref="IOException">The broker could not be reached, or closed the connection.</exception>
    /// <exception cref="InvalidDataException">The response is malformed.</exception>
    internal static async Task<TResponse> RoundTripAsync<TRequest, TResponse>(
        string broker,
        TRequest request,
        short version
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse> =>
        (await AskAllAsync<TRequest, TResponse>(broker, [request], version))[0];

    /// <summary>Pipelines requests on one connection and returns the responses in request order.</summary>
    /// <exception cref="IOException">The broker could not be reached, or closed the connection.</exception>
    /// <exception cref="InvalidDataException">A response is malformed.</exception>
    internal static async Task<IReadOnlyList<TResponse>> AskAllAsync<TRequest, TResponse>(
        string broker,
        IReadOnlyList<TRequest> requests,
        short version
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        using var limit = new CancellationTokenSource(AnswerMax);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
        };
        var colon = broker.LastIndexOf(':');
        try
        {
            await socket.ConnectAsync(
                broker[..colon],
                int.Parse(broker.AsSpan(colon + 1), CultureInfo.InvariantCulture),
                limit.Token
            );
        }
        catch (SocketException e)
        {
            throw new IOException($"{broker}: {e.Message}", e);
        }

        using var stream = new NetworkStream(socket);
        var output = new ArrayBufferWriter<byte>();
        for (var i = 0; i < requests.Count; i++)
            FrameEncoder.WriteRequest(output, TRequest.Api, version, i, "chaos", requests[i]);

        // The broker may stop reading requests until the client reads its responses.
        var sending = stream.WriteAsync(output.WrittenMemory, limit.Token).AsTask();
        var responses = new List<TResponse>(requests.Count);
        while (responses.Count < requests.Count)
            responses.Add(await ReadAsync<TRequest, TResponse>(broker, stream, version, limit.Token));
        await sending;
        return responses;
    }

    /// <summary>True when the broker advertises the API.</summary>
    internal static async Task<bool> IsServedAsync(string broker, ApiKey api)
    {
        var response = await RoundTripAsync<
            Protocol.Messages.ApiVersionsRequest,
            Protocol.Messages.ApiVersionsResponse
        >(
            broker,
            new Protocol.Messages.ApiVersionsRequest { ClientSoftwareName = "chaos", ClientSoftwareVersion = "1" },
            3
        );
        return response.ApiKeys.Any(a => a.ApiKey == (short)api);
    }

    private static async Task<TResponse> ReadAsync<TRequest, TResponse>(
        string broker,
        NetworkStream stream,
        short version,
        CancellationToken cancel
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var prefix = new byte[4];
        await stream.ReadExactlyAsync(prefix, cancel);
        var length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (length is < 4 or > ResponseBytesMax)
            throw new InvalidDataException($"{broker} announces an answer of {length} bytes.");
        var frame = new byte[length];
        await stream.ReadExactlyAsync(frame, cancel);
        return
            ResponseDecoder.TryDecode(frame, TRequest.Api, version, out _, out var response) == DecodeStatus.Done
            && response is TResponse answer
            ? answer
            : throw new InvalidDataException($"{broker} answers {TRequest.Api} with something else.");
    }
}
