using RaftLog.PeerProtocol;

namespace RaftLog.Server.Cluster;

/// <summary>Answers one kind of call.</summary>
/// <param name="from">The broker that asks.</param>
/// <param name="request">Valid until the returned task completes.</param>
/// <param name="cancellationToken">Cancelled when nobody waits any more.</param>
internal delegate ValueTask<ReadOnlyMemory<byte>> PeerCall(PeerIdentity from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken);

/// <summary>
/// Hands other brokers' calls to the handler registered for their kind. Everything is registered while the broker starts; a call without a handler is
/// refused. Any thread.
/// </summary>
/// <remarks>
/// Calls to the controller are registered with <see cref="RegisterController"/> and made with
/// <see cref="IClusterMetadata.CallControllerAsync"/>: both sides share an envelope that says "not the controller" and up to where the
/// caller's metadata has to follow before the answer may be used.
/// </remarks>
internal sealed class PeerCallDispatcher : IPeerCallHandler
{
    /// <summary>How every release begins its refusal of a kind that it does not know.</summary>
    internal const string Unanswered = "This broker does not answer calls of kind";

    private readonly Entry?[] _entries = new Entry?[256];

    private sealed record Entry(PeerCall Call, bool NeedsController);

    /// <summary>What a controller call's answer is wrapped with; set once, before the first such call is let in.</summary>
    internal Func<PeerCall, PeerCall> ControllerEnvelope { get; set; } = static call => call;

    /// <summary>Has <paramref name="call"/> answer a kind, on any broker.</summary>
    internal void Register(PeerCallKind kind, PeerCall call) => Add(kind, new Entry(call, NeedsController: false));

    /// <summary>
    /// Has <paramref name="call"/> answer a kind while this broker is the controller. It may throw
    /// <see cref="MetadataUnavailableException"/>, which the caller meets as one.
    /// </summary>
    internal void RegisterController(PeerCallKind kind, PeerCall call) => Add(kind, new Entry(call, NeedsController: true));

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from, byte kind, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _entries[kind]) is not { } entry)
            throw new PeerCallException($"{Unanswered} {kind} ({(PeerCallKind)kind}).");
        var call = entry.NeedsController ? ControllerEnvelope(entry.Call) : entry.Call;
        return call(from, request, cancellationToken);
    }

    private void Add(PeerCallKind kind, Entry entry)
    {
        if (Interlocked.CompareExchange(ref _entries[(byte)kind], entry, null) is not null)
            throw new InvalidOperationException($"Calls of kind {kind} are answered already.");
    }
}
