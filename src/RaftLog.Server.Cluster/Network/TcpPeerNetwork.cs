using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Cluster.Network;

/// <summary>The network of a broker with peers: the peer protocol over TCP.</summary>
internal sealed class TcpPeerNetwork : IPeerNetwork
{
    private readonly PeerTransportOptions _options;
    private readonly PeerTls? _tls;
    private readonly ClusterSecret? _secret;
    private IDisposable? _secretWatch;
    private PeerTransport? _transport;
    private IReadOnlyDictionary<NodeId, PeerAddress> _peers = new Dictionary<NodeId, PeerAddress>();
    private volatile Func<PeerIdentity, bool> _acceptsHeartbeat = static _ => true;

    internal TcpPeerNetwork(
        PeerIdentity self,
        ClusterOptions options,
        ResourceLimits limits,
        IDirectoryGenerations generations,
        PayloadPool payloads,
        CertificateMetrics certificates,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        var logger = loggers.CreateLogger("RaftLog.Transport");
        Time = time;
        _secret = options.SecretFile is { } file ? new(file, options.SecretOverlap, time, logger) : null;
        _tls = PeerTls.Open(options.Listener.Tls, certificates.Expire, time, logger);
        _options = limits.Memory.Apply(
            new PeerTransportOptions
            {
                SelfId = self.Node,
                NodeUuid = self.NodeUuid,
                Incarnation = self.Incarnation,
                Generations = generations,
                AcceptsHeartbeat = peer => _acceptsHeartbeat(peer),
                SharedSecrets = () => _secret?.Valid ?? [],
                ServerTls = _tls is null ? null : _tls.ServerOptions,
                ClientTls = _tls is null ? null : _tls.ClientOptions,
                IsTlsRequired = options.Listener.Tls.Required,
                ReplicationLanes = limits.Threads.ReplicationConnections,
                ConnectionsMax = limits.Files.PeerConnections,
                LoggerFactory = loggers,
                Payloads = payloads,
                Time = time,
            }
        );
    }

    public IReadOnlyCollection<NodeId> Connected => PeersThat(static p => p.IsConnected);

    public IReadOnlyList<LinkStatus> Links =>
        [
            .. (_transport?.ListPeers() ?? []).Select(static p =>
                p.IsConnected
                    ? new LinkStatus(p.Node.Value, IsUp: true, p.RoundTrip, Failure: null)
                    : new LinkStatus(p.Node.Value, IsUp: false, p.RoundTrip, p.LastFailure, p.IsCertificateRejected)
            ),
        ];

    public IReadOnlyCollection<NodeId> Refusing => PeersThat(static p => !p.IsConnected && p.IsConnectionRefused);

    public IReadOnlyCollection<NodeId> InOtherCluster => PeersThat(static p => !p.IsConnected && p.IsOtherCluster);

    public IReadOnlyCollection<NodeId> TooOld => PeersThat(static p => !p.IsConnected && p.IsTooOld);

    public long MessagesDropped => _transport?.ListPeers().Sum(static p => p.MessagesDropped) ?? 0;

    public void Start(IPeerReceiver receiver, IPeerCallHandler calls)
    {
        var transport = new PeerTransport(_options, receiver, calls);
        transport.SetPeers(_peers);
        transport.Start();
        _tls?.Watch();
        _secretWatch = _secret?.Watch(transport.ApplySharedSecrets);
        Volatile.Write(ref _transport, transport);
    }

    public void FilterHeartbeats(Func<PeerIdentity, bool> accepts) => _acceptsHeartbeat = accepts;

    public void SetPeers(IReadOnlyDictionary<NodeId, PeerAddress> peers)
    {
        _peers = peers;
        _transport?.SetPeers(_peers);
    }

    public Task WaitForFirstContactAsync() => _transport?.WaitForFirstAttemptsAsync() ?? Task.CompletedTask;

    public async Task<string?> CheckRejoinAsync(NodeId peer, CancellationToken cancellationToken)
    {
        var transport = _transport ?? throw NotStarted();
        try
        {
            // The files may be on a file system that hangs.
            var secret = await Task.Run(ReadCredentials, cancellationToken).WaitAsync(cancellationToken);
            return await transport.TryHandshakeAsync(peer, secret, cancellationToken) is { } failure
                ? $"this broker could not connect to broker {peer} after a restart: {failure}"
                : null;
        }
        catch (BrokerStartException e)
        {
            return $"this broker could not start again: {e.Message.TrimEnd('.')}";
        }

        byte[]? ReadCredentials()
        {
            _tls?.CheckFiles();
            return _secret?.ReadFile();
        }
    }

    public void BindToCluster(string clusterId, IHistoryCheck history) => _transport?.BindToCluster(clusterId, history);

    public Task OnConnectedAsync(ConnectionContext connection)
    {
        // The transport has not started, so drop the connection. The peer reconnects.
        if (Volatile.Read(ref _transport) is { } transport)
            return new PeerConnectionHandler(transport).OnConnectedAsync(connection);
        connection.Abort();
        return Task.CompletedTask;
    }

    public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries) =>
        _transport?.Send(group, message, entries);

    public bool IsBacklogged(NodeId peer) => _transport?.IsBacklogged(peer) == true;

    public void ExtendReadTimeout(TimeSpan timeout) => _transport?.ExtendReadTimeout(timeout);

    public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat) => _transport?.SendHeartbeat(to, heartbeat);

    public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point) =>
        _transport?.SendQuiesce(to, step, point);

    public TimeProvider Time { get; }

    public Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    ) =>
        _transport is { } transport
            ? transport.CallUntilAsync(to, kind, request, deadline)
            : Task.FromException<ReadOnlyMemory<byte>>(NotStarted());

    public async ValueTask DisposeAsync()
    {
        _tls?.Dispose();
        _secretWatch?.Dispose();
        if (_transport is { } transport)
            await transport.DisposeAsync();
    }

    private static PeerCallException NotStarted() => new("the network has not been started");

    private List<NodeId> PeersThat(Func<PeerStatus, bool> match) =>
        [.. (_transport?.ListPeers() ?? []).Where(match).Select(static p => p.Node)];
}
