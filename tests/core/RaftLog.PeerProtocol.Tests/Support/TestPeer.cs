using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Net;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A broker's peer transport alone. It listens on its own port and records everything it receives.</summary>
internal sealed class TestPeer : IPeerReceiver, IPeerCallHandler, IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly Lock _gate = new();
    private readonly List<Received> _received = [];
    private readonly List<(NodeId From, Guid Incarnation, QuiesceDigest Digest)> _heartbeats = [];
    private readonly List<(NodeId From, Guid Incarnation, QuiesceStep Step, QuiescePoint Point)> _steps = [];
    private int _unreachable;
    private volatile bool _wasDisconnected;

    private TestPeer(PeerTransportOptions options, RecordingLogs logs)
    {
        Options = options;
        Logs = logs;
        logs.Written = Pulse.Beat;
        Transport = new PeerTransport(options, this, this) { LanesChanged = Pulse.Beat };
        var handler = new PeerConnectionHandler(Transport);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseSocketTransport()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(new ListenEndPoint(IPAddress.Loopback, 0) { IsPolled = true }, listen =>
                    listen.Run(handler.OnConnectedAsync)
                )
            );
        _server = builder.Build();
    }

    internal PeerTransport Transport { get; }

    internal PeerTransportOptions Options { get; }

    internal RecordingLogs Logs { get; }

    internal ConditionSignal Pulse { get; } = new();

    internal NodeId Node => Options.SelfId;

    internal PeerAddress Address { get; private set; } = new("", 0);

    internal int Unreachable => Volatile.Read(ref _unreachable);

    internal bool WasDisconnected => _wasDisconnected;

    internal Func<
        PeerIdentity,
        byte,
        ReadOnlyMemory<byte>,
        CancellationToken,
        ValueTask<ReadOnlyMemory<byte>>
    > OnCall { get; set; } = static (_, _, request, _) => ValueTask.FromResult<ReadOnlyMemory<byte>>(request.ToArray());

    /// <summary>Called on the connection's thread before a message is recorded.</summary>
    internal Action<RaftMessage>? OnDeliver { get; set; }

    internal Received[] Received
    {
        get
        {
            lock (_gate)
                return [.. _received];
        }
    }

    internal (NodeId From, Guid Incarnation, QuiesceDigest Digest)[] Heartbeats
    {
        get
        {
            lock (_gate)
                return [.. _heartbeats];
        }
    }

    internal (NodeId From, Guid Incarnation, QuiesceStep Step, QuiescePoint Point)[] Steps
    {
        get
        {
            lock (_gate)
                return [.. _steps];
        }
    }

    internal static async Task<TestPeer> StartAsync(
        int node,
        string? cluster = "test",
        Func<PeerTransportOptions, PeerTransportOptions>? configure = null
    )
    {
        var logs = new RecordingLogs();
        var options = new PeerTransportOptions
        {
            SelfId = new NodeId(node),
            NodeUuid = new Guid(node, 0, 0, [1, 0, 0, 0, 0, 0, 0, 0]),
            Incarnation = Guid.NewGuid(),
            LoggerFactory = logs,
            Payloads = new PayloadPool(poisonOnReturn: true),
            SharedSecrets = static () => ["a secret of the test cluster"u8.ToArray()],

            // Long timeouts, so that a busy machine closes no connection. Timeout tests override them.
            ConnectTimeout = TimeSpan.FromMinutes(1),
            HandshakeTimeout = TimeSpan.FromMinutes(1),
            SilenceMax = TimeSpan.FromMinutes(1),
        };
        var peer = new TestPeer(configure is null ? options : configure(options), logs);
        if (cluster is not null)
            peer.Transport.BindToCluster(cluster);
        await peer._server.StartAsync(TestContext.Current.CancellationToken);
        var address = peer
            ._server.Services.GetRequiredService<IServer>()
            .Features.Get<IServerAddressesFeature>()!
            .Addresses.Single();
        peer.Address = new PeerAddress("127.0.0.1", new Uri(address).Port);
        return peer;
    }

    /// <summary>Starts the transports with each other as peers, and waits until they are connected both ways.</summary>
    internal static async Task ConnectAsync(TestPeer a, TestPeer b)
    {
        a.Introduce(b);
        b.Introduce(a);
        await a.UntilConnectedAsync();
        await b.UntilConnectedAsync();
    }

    internal void Introduce(TestPeer other, PeerAddress? address = null)
    {
        Transport.SetPeers(new Dictionary<NodeId, PeerAddress> { [other.Node] = address ?? other.Address });
        Transport.Start();
    }

    internal PeerStatus Status => Transport.ListPeers().Single();

    internal Task UntilConnectedAsync() =>
        Pulse.UntilAsync(() => Status is { IsConnected: true, IsBulkConnected: true }, $"node {Node} connects");

    internal Task UntilReceivedAsync(int count) =>
        Pulse.UntilAsync(() => Received.Length >= count, $"node {Node} receives {count} messages");

    /// <summary>
    /// Waits for a log line with this level and text. A rejection is sent before it is logged, so the rejected peer may
    /// see it first.
    /// </summary>
    internal Task LoggedAsync(LogLevel level, string words) =>
        Pulse.UntilAsync(
            () => Logs.Of(level).Any(line => line.Contains(words, StringComparison.Ordinal)),
            $"node {Node} logs '{words}'"
        );

    public bool Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        OnDeliver?.Invoke(message);
        var payloads = entries.Select(static entry => Convert.ToHexString(entry.PayloadSpan)).ToArray();
        var chunk = message.Chunk is null ? null : Convert.ToHexString(message.Chunk.Span);
        lock (_gate)
            _received.Add(
                new Received(
                    group,
                    message with
                    {
                        Chunk = null,
                    },
                    [.. entries.Select(static entry => entry with { Payload = null })],
                    payloads,
                    chunk
                )
            );
        foreach (var entry in entries)
            entry.Payload?.Release();
        message.Chunk?.Release();
        Pulse.Beat();
        return true;
    }

    public void HeartbeatReceived(NodeId from, Guid incarnation, NodeHeartbeat heartbeat)
    {
        lock (_gate)
            _heartbeats.Add((from, incarnation, heartbeat.Digest));
        Pulse.Beat();
    }

    public void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, in QuiescePoint point)
    {
        lock (_gate)
            _steps.Add((from, incarnation, step, point));
        Pulse.Beat();
    }

    public void PeerUnreachable(NodeId peer, bool isDisconnected)
    {
        if (isDisconnected)
            _wasDisconnected = true;
        Interlocked.Increment(ref _unreachable);
        Pulse.Beat();
    }

    public ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    ) => OnCall(from, kind, request, cancellationToken);

    /// <summary>Stops the listener, which waits for its connections to end.</summary>
    internal Task StopListeningAsync() =>
        _server.Services.GetRequiredService<IServer>().StopAsync(CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await Transport.DisposeAsync();
        await _server.StopAsync(CancellationToken.None);
        await _server.DisposeAsync();
    }
}
