using RaftLog.PeerProtocol;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>Handles, on the controller, the client requests that other brokers forward.</summary>
internal sealed class ForwardedRequests(ApiTable apis, TimeProvider time)
{
    /// <summary>Handles one <see cref="PeerCall"/>. Authorizes the client, not the forwarding broker.</summary>
    /// <exception cref="MetadataUnavailableException">
    /// This broker is no longer the controller; the caller must find the new one.
    /// </exception>
    /// <exception cref="InvalidDataException">The request is malformed.</exception>
    /// <exception cref="NotSupportedException">The API is not forwardable.</exception>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var (client, header, body) = ForwardedRequest.Read(request);
        if (
            !apis.TryGet(header.RequestApiKey, out var api)
            || api.Handler is not ControllerHandler { Handler: var handler }
        )
            throw new NotSupportedException(
                $"Broker {from.Node} forwarded a {header.RequestApiKey} request, which is not a controller API."
            );
        var attempt = await LocalRequest.RunAsync(handler, client, header, body, time).WaitAsync(cancellationToken);
        if (attempt.FirstError == ErrorCode.NotController)
            throw new MetadataUnavailableException(ErrorCode.NotController);
        return attempt.Response is { } response
            ? ForwardedRequest.WriteResponse(attempt, response)
            : throw new InvalidDataException($"The forwarded {header.RequestApiKey} request produced no response.");
    }
}
