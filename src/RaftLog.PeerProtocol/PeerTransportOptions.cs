using System.Net.Security;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>
/// The settings and dependencies of a <see cref="PeerTransport"/>. The defaults suit election timeouts of 600 ms or
/// more.
/// </summary>
public sealed record PeerTransportOptions
{
    /// <summary>The largest entry payload that fits into a frame of the default size, behind other entries.</summary>
    public const int EntryBytesMax = 127 << 20;

    /// <summary>This broker's node id.</summary>
    public required NodeId SelfId { get; init; }

    /// <summary>The uuid of this broker's data directory.</summary>
    public required Guid NodeUuid { get; init; }

    /// <summary>An id that changes each time the process starts.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>
    /// Returns the secrets with which brokers authenticate each other, the newest first; empty for none. Two brokers
    /// need one secret in common. A secret is never transmitted. It must be random and at least 16 bytes long, because
    /// an attacker that accepts a broker's connection can brute-force it offline.
    /// </summary>
    public Func<IReadOnlyList<byte[]>> SharedSecrets { get; init; } = static () => [];

    /// <summary>
    /// TLS options for inbound connections; null for no TLS. Require a client certificate for mutual TLS. Called per
    /// connection, so that certificates can be renewed.
    /// </summary>
    public Func<SslServerAuthenticationOptions>? ServerTls { get; init; }

    /// <summary>
    /// TLS options for outbound connections; null for no TLS. Called per connection, so that certificates can be
    /// renewed.
    /// </summary>
    public Func<PeerAddress, SslClientAuthenticationOptions>? ClientTls { get; init; }

    /// <summary>
    /// False during a TLS rollout: plaintext connections are accepted, and outbound connections fall back to plaintext.
    /// </summary>
    public bool IsTlsRequired { get; init; } = true;

    /// <summary>
    /// Detects rolled-back data directories. Null disables the detection, for example when nothing is persisted.
    /// </summary>
    public IDirectoryGenerations? Generations { get; init; }

    /// <summary>Decides whether a process's node heartbeats count for its node id. Must not block.</summary>
    public Func<PeerIdentity, bool> AcceptsHeartbeat { get; init; } = static _ => true;

    /// <summary>
    /// The protocol versions that this broker offers. Set a narrower range than
    /// <see cref="PeerVersionRange.Supported"/> only to postpone a protocol upgrade.
    /// </summary>
    public PeerVersionRange Versions { get; init; } = PeerVersionRange.Supported;

    /// <summary>The number of connections to each peer over which the groups' appends are spread.</summary>
    public int ReplicationLanes { get; init; } = 1;

    /// <summary>
    /// The limit on outbound connections. A large cluster gets fewer replication lanes, but at least one.
    /// </summary>
    public int ConnectionsMax { get; init; } = int.MaxValue;

    /// <summary>
    /// The maximum entry bytes held in memory for a slow peer. Further entries are read again when they are due.
    /// </summary>
    public long AppendQueueBytesMax { get; init; } = 32 << 20;

    /// <summary>
    /// The maximum bytes of control messages, such as votes and heartbeats, queued on a connection.
    /// </summary>
    public long ControlQueueBytesMax { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum bytes of snapshots, repairs and RPCs queued on a peer's bulk lane. A single request may
    /// exceed it.
    /// </summary>
    public long BulkQueueBytesMax { get; init; } = 16 << 20;

    /// <summary>The approximate limit on entry bytes per message. A larger range is split.</summary>
    public int AppendBytesMax { get; init; } = 1 << 20;

    /// <summary>
    /// The longest frame to accept after the handshake. Must be large enough for the largest log entry.
    /// </summary>
    public int FrameBytesMax { get; init; } = EntryBytesMax + (1 << 20);

    /// <summary>The initial reconnect backoff, which doubles with each failed attempt.</summary>
    public TimeSpan ReconnectDelayMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The maximum reconnect backoff. Must be below the election timeout, or a restarted broker misses the election.
    /// </summary>
    public TimeSpan ReconnectDelayMax { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The timeout of one connection attempt.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The handshake timeout on either side, including TLS.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The interval between pings on each connection that is in use.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// A connection that is silent for this long is closed. TCP alone takes minutes to detect a dead host.
    /// </summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The maximum number of concurrent inbound handshakes. Further connections are rejected.</summary>
    public int PendingHandshakesMax { get; init; } = 256;

    /// <summary>The maximum number of concurrently handled RPCs from one peer. Further requests are rejected.</summary>
    public int CallsInProgressMax { get; init; } = 256;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The logger factory.</summary>
    public required ILoggerFactory LoggerFactory { get; init; }

    /// <summary>The buffer pool for received entries.</summary>
    public required PayloadPool Payloads { get; init; }

    /// <summary>Checks that the options are in range and consistent.</summary>
    /// <exception cref="ArgumentException">A value is out of range.</exception>
    internal void Validate()
    {
        Require(SelfId.Value >= 0, nameof(SelfId));
        Require(SharedSecrets().All(static secret => secret.Length >= 16), nameof(SharedSecrets));
        Require(Versions.Min >= 1 && Versions.Max >= Versions.Min, nameof(Versions));
        Require(
            AppendQueueBytesMax > 0 && ControlQueueBytesMax > 0 && BulkQueueBytesMax > 0,
            nameof(AppendQueueBytesMax)
        );
        Require(ReplicationLanes > 0 && ConnectionsMax > 0, nameof(ReplicationLanes));
        Require(AppendBytesMax > 0 && FrameBytesMax >= 1 << 16, nameof(FrameBytesMax));
        Require(ReconnectDelayMin > TimeSpan.Zero && ReconnectDelayMax >= ReconnectDelayMin, nameof(ReconnectDelayMax));
        Require(PingInterval > TimeSpan.Zero && SilenceMax > PingInterval, nameof(SilenceMax));
        Require(ConnectTimeout > TimeSpan.Zero && HandshakeTimeout > TimeSpan.Zero, nameof(ConnectTimeout));
        Require(PendingHandshakesMax > 0 && CallsInProgressMax > 0, nameof(PendingHandshakesMax));
    }

    private static void Require(
        bool holds,
        string name,
        [CallerArgumentExpression(nameof(holds))] string? condition = null
    )
    {
        if (!holds)
            throw new ArgumentException($"Invalid peer transport options: expected {condition}.", name);
    }
}
