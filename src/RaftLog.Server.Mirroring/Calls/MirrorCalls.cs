using System.Text.Json;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Mirroring.Calls;

/// <summary>Sends a <see cref="MirrorRequest"/> to a broker, which may be this broker.</summary>
internal sealed class MirrorCalls(
    IPeerCalls peers,
    Func<MirrorRequest, Task<MirrorResponse>> handle,
    MirrorServices services
)
{
    internal static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The handler runs on the thread pool, not on the connection's read thread.</summary>
    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.Mirror, (_, request, _) =>
            new(Task.Run(() => RespondAsync(request), CancellationToken.None))
        );

    /// <exception cref="MirrorException">The broker rejected the request, or did not respond.</exception>
    internal async Task<MirrorResponse> CallAsync(
        NodeId broker,
        MirrorRequest request,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        using var limit = new CancellationTokenSource(timeout, services.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            var bytes = JsonSerializer.SerializeToUtf8Bytes(request, MirrorJson.Default.MirrorRequest);
            var call =
                broker == services.Cluster.SelfId
                    ? RespondAsync(bytes)
                    : peers.CallUntilAsync(broker, (byte)PeerCallKind.Mirror, bytes, either.Token);
            var body = await call.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var response = JsonSerializer.Deserialize(body.Span, MirrorJson.Default.MirrorResponse)
                ?? throw new InvalidDataException("The response is null.");
            return response.Error == ErrorCode.None
                ? response
                : throw new MirrorException(response.Error, response.Message ?? "");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new MirrorException(
                ErrorCode.RequestTimedOut,
                $"Broker {broker} did not respond within {DisplayFormat.Duration(timeout)}."
            );
        }
        catch (PeerCallException e)
        {
            throw new MirrorException(
                ErrorCode.BrokerNotAvailable,
                $"Broker {broker} did not respond: {Phrases.WithPeriod(e.Message)}"
            );
        }
    }

    /// <summary>Sends a request to every registered broker.</summary>
    internal async Task<(List<(NodeId Broker, MirrorResponse Response)> Responses, List<Gap> Missing)> BroadcastAsync(
        MirrorRequest request,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var calls = services
            .Cluster.Image.Brokers.Values.Select(broker => (broker.Id, Call: TryCallAsync(broker.Id)))
            .ToList();
        var (responses, missing) = (new List<(NodeId, MirrorResponse)>(), new List<Gap>());
        foreach (var (broker, call) in calls)
        {
            try
            {
                responses.Add((broker, await call));
            }
            catch (MirrorException e)
            {
                missing.Add(new Gap(broker.Value, e.Message));
            }
        }

        return (responses, missing);

        Task<MirrorResponse> TryCallAsync(NodeId broker) =>
            services.Cluster.IsReachable(broker)
                ? CallAsync(broker, request, timeout, ct)
                : Task.FromException<MirrorResponse>(
                    new MirrorException(ErrorCode.BrokerNotAvailable, $"Broker {broker} is unreachable.")
                );
    }

    internal async Task<MirrorReports> GatherAsync(CancellationToken ct)
    {
        var (responses, missing) = await BroadcastAsync(new MirrorRequest(), BrokerTimeout, ct);
        return new MirrorReports(
            [.. responses.Select(static each => each.Response.Report).OfType<BrokerMirrors>()],
            missing
        );
    }

    private async Task<ReadOnlyMemory<byte>> RespondAsync(ReadOnlyMemory<byte> bytes)
    {
        var request = JsonSerializer.Deserialize(bytes.Span, MirrorJson.Default.MirrorRequest)
            ?? throw new InvalidDataException("The request is null.");
        MirrorResponse response;
        try
        {
            response = await handle(request);
        }
        catch (MirrorException e)
        {
            response = new(e.Error, e.Message);
        }
        catch (Exception e)
            when (e is MetadataUnavailableException or OperationCanceledException or ObjectDisposedException)
        {
            response = new(
                ErrorCode.NotController,
                "The controller is changing, so the outcome is unknown. Repeat the request."
            );
        }

        return JsonSerializer.SerializeToUtf8Bytes(response, MirrorJson.Default.MirrorResponse);
    }
}
