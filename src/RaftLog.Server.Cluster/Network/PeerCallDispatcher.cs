using RaftLog.PeerProtocol;

namespace RaftLog.Server.Cluster.Network;

/// <summary>Handles one kind of inter-broker RPC.</summary>
/// <param name="from">The calling broker.</param>
/// <param name="request">Valid until the returned task completes.</param>
/// <param name="cancellationToken">Cancelled when the caller stops waiting.</param>
internal delegate ValueTask<ReadOnlyMemory<byte>> PeerCall(
    PeerIdentity from,
    ReadOnlyMemory<byte> request,
    CancellationToken cancellationToken
);

/// <summary>
/// Routes inter-broker RPCs to the handler for their kind, and rejects kinds with no handler. All handlers are
/// registered at startup. Thread-safe.
/// </summary>
/// <remarks>
/// Controller RPCs are registered with <see cref="RegisterController"/> and sent with
/// <see cref="IClusterMetadata.CallControllerAsync"/>. Their response envelope can signal "not the controller", and
/// carries the metadata position that the caller must reach before using the response.
/// </remarks>
internal sealed class PeerCallDispatcher : IPeerCallHandler
{
    /// <summary>
    /// Identifies <see cref="NotServed"/>, because a failed call carries only a message. It is part of the inter-broker
    /// protocol, and the same in every release.
    /// </summary>
    private const string UnsupportedKindMessage = "This broker does not answer calls of kind";

    private readonly Entry?[] _entries = new Entry?[256];

    private sealed record Entry(PeerCall Call, bool NeedsController);

    /// <summary>
    /// Wraps controller responses in their envelope. Set once, before the first controller call is accepted.
    /// </summary>
    internal Func<PeerCallKind, PeerCall, PeerCall> ControllerEnvelope { get; set; } = static (_, call) => call;

    /// <summary>The error of a broker that is still starting, or whose release lacks the call.</summary>
    internal static PeerCallException NotServed(PeerCallKind kind) =>
        new($"{UnsupportedKindMessage} {(byte)kind} ({kind}).");

    /// <summary>True if a call reached its broker, which responded with <see cref="NotServed"/>.</summary>
    internal static bool IsNotServed(Exception failure) =>
        failure is PeerCallException && failure.Message.StartsWith(UnsupportedKindMessage, StringComparison.Ordinal);

    internal void Register(PeerCallKind kind, PeerCall call) => Add(kind, new Entry(call, NeedsController: false));

    /// <summary>
    /// Registers <paramref name="call"/> as the handler for a kind that only the controller serves. A
    /// <see cref="MetadataUnavailableException"/> from the handler is rethrown on the caller.
    /// </summary>
    internal void RegisterController(PeerCallKind kind, PeerCall call) =>
        Add(kind, new Entry(call, NeedsController: true));

    public ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        if (Volatile.Read(ref _entries[kind]) is not { } entry)
            throw NotServed((PeerCallKind)kind);
        var call = entry.NeedsController ? ControllerEnvelope((PeerCallKind)kind, entry.Call) : entry.Call;
        return call(from, request, cancellationToken);
    }

    private void Add(PeerCallKind kind, Entry entry)
    {
        if (Interlocked.CompareExchange(ref _entries[(byte)kind], entry, null) is not null)
            throw new InvalidOperationException($"A handler for peer calls of kind {kind} is already registered.");
    }
}
