using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.KafkaApi.Connections;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The Kafka listeners, admin endpoint and peer listener, on one server. They are bound before the broker is
/// ready, because the advertised addresses depend on the ports and cluster bootstrap needs the peer listener. Client
/// connections wait until <see cref="Open"/>.
/// </summary>
/// <param name="server">Owns the listeners and their connections.</param>
/// <param name="stopServer">Closes the listeners, and aborts the connections that outlast its token.</param>
/// <param name="isOpen">Releases the waiting client connections.</param>
/// <param name="owned">Disposed after the server.</param>
internal sealed class Endpoints(
    IAsyncDisposable server,
    Func<CancellationToken, Task> stopServer,
    TaskCompletionSource<ConnectionServices> isOpen,
    IReadOnlyList<IDisposable?> owned
) : IAsyncDisposable
{
    internal required IReadOnlyList<IPEndPoint> Kafka { get; init; }

    internal required IPEndPoint Admin { get; init; }

    internal required SocketBlockPool SocketBlocks { get; init; }

    internal required AdminAccess AdminAccess { get; init; }

    internal required ApiEndpoint Api { get; init; }

    /// <summary>The services behind the listeners. They are disposed after the listeners close.</summary>
    internal required BrokerComposition Composition { get; init; }

    /// <summary>The endpoints advertised to clients.</summary>
    internal required ImmutableArray<BrokerEndpoint> Advertised { get; init; }

    /// <summary>The endpoint advertised to other brokers; null for a standalone broker.</summary>
    internal required PeerEndpoint? Peer { get; init; }

    /// <summary>Starts serving clients. Call after <see cref="BrokerComposition.CreateServices"/>.</summary>
    internal void Open()
    {
        Composition.OpenAdminEndpoint(AdminAccess, Api);
        isOpen.TrySetResult(Composition.Connections);
    }

    /// <summary>
    /// Closes the listeners, waits up to <paramref name="drain"/> for in-flight requests, then aborts the rest. Peers
    /// are disconnected last, because in-flight requests need them.
    /// </summary>
    internal async Task DrainAsync(TimeSpan drain, TimeProvider time, Func<Task> disconnectPeers)
    {
        using var deadline = new CancellationTokenSource(drain, time);
        var stopping = stopServer(deadline.Token);
        await Composition.DrainAsync(deadline.Token);
        await disconnectPeers();
        await stopping;
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        isOpen.TrySetCanceled();
        await server.DisposeAsync();
        foreach (var each in owned)
            each?.Dispose();
        await Composition.DisposeAsync();
    }
}
