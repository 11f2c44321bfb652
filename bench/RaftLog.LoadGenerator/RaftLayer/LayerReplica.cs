using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Net;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.LoadGenerator.RaftLayer;

/// <summary>
/// A standalone replication layer with real files, fsyncs and connections, and default broker settings.
/// </summary>
internal sealed class LayerReplica : IAsyncDisposable
{
    private static readonly TopicPartition Name = new("layer", 0);
    private static readonly RaftGroupId Group = new(new Guid("8a7d5f64-3a0e-4bd8-9a0e-0d6c1c9f2b11"), 0);
    private const int TailCacheBytesMax = 16 << 20;

    private readonly WebApplication _listener;
    private readonly DataDirectory _directory;
    private readonly Flusher _flusher = new();
    private readonly IoWorkers _io = new();
    private readonly StateJournal _journal;
    private readonly PeerTransport _transport;
    private readonly LateReceiver _receiver = new();
    private readonly ReplicationHost _host;

    private LayerReplica(
        int node,
        string root,
        WebApplication listener,
        Func<Func<ConnectionContext, Task>, int> listen
    )
    {
        _listener = listener;
        _directory = DataDirectory.Open(
            new PosixDisk(root),
            new DataDirectoryOptions
            {
                Location = root,
                NodeId = new NodeId(node),
                BootId = MachineBoot.ReadId(TimeProvider.System),
                CreatedBy = "RaftLog load generator",
            }
        );
        _journal = StateJournal.Open(_directory, _flusher);
        _directory.RecordBoot();
        _transport = new PeerTransport(
            new PeerTransportOptions
            {
                SelfId = new NodeId(node),
                NodeUuid = _directory.NodeUuid,
                Incarnation = Guid.NewGuid(),
                LoggerFactory = NullLoggerFactory.Instance,
                Payloads = Payloads,
            },
            _receiver,
            new NoCalls()
        );
        Port = listen(new PeerConnectionHandler(_transport).OnConnectedAsync);
        _host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = _flusher,
                Io = _io,
                Payloads = Payloads,
                TailBudget = new TailCacheBudget(TailCacheBytesMax),
                Transport = _transport,
                Random = new RandomAdapter(),
                Time = TimeProvider.System,
                Loggers = NullLoggerFactory.Instance,
            }
        );
        _receiver.Set(_host.Peers);
        Member = new Member(new NodeId(node), _directory.NodeUuid);
    }

    internal Member Member { get; }

    internal int Port { get; }

    internal PayloadPool Payloads { get; } = new();

    internal Partition Partition { get; private set; } = null!;

    /// <summary>Opens the disk and listener of node <paramref name="node"/>, without connecting to peers.</summary>
    internal static async Task<LayerReplica> StartAsync(int node, string root)
    {
        Func<ConnectionContext, Task>? serve = null;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        var port = FreePorts.Take();
        builder
            .WebHost.UseSocketTransport()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(new ListenEndPoint(IPAddress.Loopback, port) { IsPolled = true }, listen =>
                    listen.Run(connection => serve!(connection))
                )
            );
        var replica = new LayerReplica(node, root, builder.Build(), handler =>
        {
            serve = handler;
            return port;
        });
        await replica._listener.StartAsync();
        return replica;
    }

    /// <summary>Registers the peers and opens the group's replica.</summary>
    internal void Join(IReadOnlyList<LayerReplica> all)
    {
        _transport.SetPeers(
            all.ToDictionary(static r => r.Member.Node, static r => new PeerAddress("127.0.0.1", r.Port))
        );
        _transport.BindToCluster("layer");
        _transport.Start();
        Partition = _host.OpenPartition(Group, Name, [.. all.Select(static r => r.Member)], new PartitionSettings());
    }

    public async ValueTask DisposeAsync()
    {
        await _transport.DisposeAsync();
        await _listener.DisposeAsync();
        _host.Dispose();
        _io.Dispose();
        _flusher.Dispose();
        _journal.Dispose();
        _directory.Dispose();
    }

    private sealed class RandomAdapter : IRandom
    {
        public int Next(int exclusiveMax) => RandomNumberGenerator.GetInt32(exclusiveMax);
    }

    private sealed class NoCalls : IPeerCallHandler
    {
        public ValueTask<ReadOnlyMemory<byte>> HandleAsync(
            PeerIdentity from,
            byte kind,
            ReadOnlyMemory<byte> request,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException("Nobody is asked anything here.");
    }
}
