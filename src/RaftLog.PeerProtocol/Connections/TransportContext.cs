using System.Buffers;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol.Handshake;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>The state shared by all peer connections of a broker.</summary>
internal sealed class TransportContext
{
    private volatile Binding? _binding;
    private long _readTimeoutTicks;

    internal TransportContext(
        PeerTransportOptions options,
        MemoryPool<byte> blocks,
        CatchUpReader catchUpReader,
        IPeerReceiver receiver,
        IPeerCallHandler calls
    )
    {
        Options = options;
        Blocks = blocks;
        CatchUpReader = catchUpReader;
        Receiver = receiver;
        CallHandler = calls;
        // Scripts and log filters depend on this category name.
        Logger = options.LoggerFactory.CreateLogger("RaftLog.Transport");
    }

    internal PeerTransportOptions Options { get; }

    internal MemoryPool<byte> Blocks { get; }

    internal CatchUpReader CatchUpReader { get; }

    internal IPeerReceiver Receiver { get; }

    internal IPeerCallHandler CallHandler { get; }

    internal ILogger Logger { get; }

    /// <summary>The id of this node's cluster; null until the node has joined. Set once.</summary>
    internal string? ClusterId => _binding?.ClusterId;

    /// <summary>
    /// The silence after which a connection is closed; at least <see cref="PeerTransportOptions.SilenceMax"/>.
    /// </summary>
    internal TimeSpan ReadTimeout
    {
        get => new(Math.Max(Options.SilenceMax.Ticks, Volatile.Read(ref _readTimeoutTicks)));
        set => Volatile.Write(ref _readTimeoutTicks, value.Ticks);
    }

    /// <summary><see cref="ReadTimeout"/> in ping intervals.</summary>
    internal int IdleTicksMax => Math.Max(1, (int)(ReadTimeout / Options.PingInterval));

    /// <summary>Test hook, called when a lane connects, disconnects or measures a round trip.</summary>
    internal Action? LanesChanged { get; set; }

    /// <summary>Creates a handshake with this node's current identity.</summary>
    /// <param name="secrets">The shared secrets to prove, the newest first.</param>
    internal PeerHandshake NewHandshake(IReadOnlyList<byte[]> secrets)
    {
        var binding = _binding;
        return new(
            new HandshakeIdentity(Options.SelfId, Options.NodeUuid, Options.Incarnation, binding?.ClusterId),
            Options.Versions,
            secrets,
            Options.Generations,
            binding?.History
        );
    }

    /// <summary>
    /// Closes a connection whose secret is no longer valid, and replaces one whose secret is not the newest.
    /// </summary>
    internal void CheckSecret(HandshakeResult handshake, Action retire, Action<string> close)
    {
        var secrets = Options.SharedSecrets();
        if (handshake.Secret is not { } used || (secrets is [var newest, ..] && newest.SequenceEqual(used)))
            return;
        if (secrets.Any(secret => secret.SequenceEqual(used)))
            retire();
        else
            close("its shared secret has expired");
    }

    internal void Bind(string clusterId, IHistoryCheck? history) => _binding = new Binding(clusterId, history);

    private sealed record Binding(string ClusterId, IHistoryCheck? History);
}
