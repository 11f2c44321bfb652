using System.Buffers;
using RaftLog.Protocol;

namespace RaftLog.Chaos.Clusters;

/// <summary>Sends requests that the client library does not support, on a dedicated connection.</summary>
internal static class KafkaCall
{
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
        using var client = await RawClient.OpenAsync(broker, limit.Token);
        client.ClientId = "chaos";
        var frames = new ArrayBufferWriter<byte>();
        foreach (var request in requests)
            frames.Write(client.Encode(request, version).Span);

        // The broker may stop reading requests until the client reads its responses.
        var sending = client.SendRawAsync(frames.WrittenMemory);
        var responses = new List<TResponse>(requests.Count);
        while (responses.Count < requests.Count)
            responses.Add(await client.ReadAsync<TResponse>());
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
}
