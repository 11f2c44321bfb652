using System.Collections.Immutable;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.KafkaApi.Connections;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The Kafka listeners, admin endpoint and peer listener, on one Kestrel server. They are bound before the broker is
/// ready, because the advertised addresses depend on the ports and cluster bootstrap needs the peer listener. Client
/// connections wait until <see cref="Open"/>.
/// </summary>
internal sealed class Endpoints : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly TaskCompletionSource<ConnectionServices> _isOpen;
    private readonly IReadOnlyList<IDisposable?> _owned;

    internal Endpoints(
        WebApplication application,
        TaskCompletionSource<ConnectionServices> isOpen,
        IReadOnlyList<IDisposable?> owned,
        IReadOnlyList<IPEndPoint> kafka,
        IPEndPoint admin,
        ImmutableArray<BrokerEndpoint> advertised,
        PeerEndpoint? peer
    )
    {
        (_application, _isOpen, _owned) = (application, isOpen, owned);
        (Kafka, Admin, Advertised, Peer) = (kafka, admin, advertised, peer);
    }

    internal IReadOnlyList<IPEndPoint> Kafka { get; }

    internal IPEndPoint Admin { get; }

    internal SocketBlockPool SocketBlocks => _application.Services.GetRequiredService<SocketBlockPool>();

    internal required AdminAccess AdminAccess { get; init; }

    internal required ApiEndpoint Api { get; init; }

    /// <summary>The services behind the listeners. They are disposed after the listeners close.</summary>
    internal required BrokerComposition Composition { get; init; }

    /// <summary>The endpoints advertised to clients.</summary>
    internal ImmutableArray<BrokerEndpoint> Advertised { get; }

    /// <summary>The endpoint advertised to other brokers; null for a standalone broker.</summary>
    internal PeerEndpoint? Peer { get; }

    /// <summary>Starts serving clients. Call after <see cref="BrokerComposition.CreateServices"/>.</summary>
    internal void Open()
    {
        Composition.OpenAdminEndpoint(AdminAccess, Api);
        _isOpen.TrySetResult(Composition.Connections);
    }

    /// <summary>
    /// Closes the listeners, waits up to <paramref name="drain"/> for in-flight requests, then aborts the rest. Peers
    /// are disconnected last, because in-flight requests need them.
    /// </summary>
    internal async Task DrainAsync(TimeSpan drain, TimeProvider time, Func<Task> disconnectPeers)
    {
        using var deadline = new CancellationTokenSource(drain, time);
        var stopping = _application.StopAsync(deadline.Token);
        await Composition.DrainAsync(deadline.Token);
        await disconnectPeers();
        await stopping;
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _isOpen.TrySetCanceled();
        await _application.DisposeAsync();
        foreach (var owned in _owned)
            owned?.Dispose();
        await Composition.DisposeAsync();
    }
}
