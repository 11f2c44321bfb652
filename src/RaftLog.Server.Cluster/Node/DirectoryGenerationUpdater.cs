using System.Buffers.Binary;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Periodically advances the data directory's generation while the broker writes, and sends the generation to the
/// peers. The peers can then detect a restored disk snapshot even if it was taken after the last start.
/// </summary>
internal sealed class DirectoryGenerationUpdater : IAsyncDisposable
{
    /// <summary>
    /// The interval at which the generation advances. A rollback that loses only the writes of the last interval may go
    /// undetected. Each advance costs every broker a small disk write.
    /// </summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly BrokerStorage _storage;
    private readonly IDirectoryGenerations _peerGenerations;
    private readonly IPeerCalls _calls;
    private readonly Func<IEnumerable<NodeId>> _others;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    private DirectoryGenerationUpdater(
        BrokerStorage storage,
        IDirectoryGenerations peerGenerations,
        IPeerCalls calls,
        Func<IEnumerable<NodeId>> others,
        TimeProvider time
    )
    {
        (_storage, _peerGenerations, _calls, _others) = (storage, peerGenerations, calls, others);
        _running = RunAsync(time, _stopping.Token);
    }

    /// <summary>Starts the timer and registers the RPC handler. Call once, before peers can connect.</summary>
    /// <param name="storage">The broker's storage.</param>
    /// <param name="peerGenerations">Records the generations that peers send.</param>
    /// <param name="calls">The inter-broker RPC client.</param>
    /// <param name="others">Returns the current peers.</param>
    /// <param name="dispatcher">The dispatcher for incoming RPCs.</param>
    internal static DirectoryGenerationUpdater Start(
        BrokerStorage storage,
        IDirectoryGenerations peerGenerations,
        IPeerCalls calls,
        Func<IEnumerable<NodeId>> others,
        PeerCallDispatcher dispatcher,
        TimeProvider time
    )
    {
        var generationUpdater = new DirectoryGenerationUpdater(storage, peerGenerations, calls, others, time);
        dispatcher.Register(PeerCallKind.RememberAge, generationUpdater.HandleGenerationAsync);
        return generationUpdater;
    }

    /// <summary>Advances the generation if anything was written since the last advance.</summary>
    /// <param name="written">The value of <see cref="Written"/> at the last advance.</param>
    /// <param name="cancellationToken">Cancelled at shutdown.</param>
    /// <returns>The value to pass to the next call.</returns>
    internal async Task<long> AdvanceAsync(long written, CancellationToken cancellationToken)
    {
        if (Written == written)
            return written;
        written = Written;
        var generation = Encode(await Task.Run(() => _storage.Generation.Increment(mayWait: true), cancellationToken));
        await Task.WhenAll(_others().Select(other => SendGenerationAsync(other, generation, cancellationToken)));
        return written;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private static byte[] Encode(long generation)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, generation);
        return bytes;
    }

    /// <summary>A write counter. Changes with each vote, and every 30 s while any log grows.</summary>
    private long Written => _storage.Journal.SyncedTicket + _storage.Checkpoint.Writes;

    private async Task RunAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        var written = 0L;
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                try
                {
                    written = await AdvanceAsync(written, cancellationToken);
                }
                catch (DiskException)
                {
                    // Ignored: the components that depend on this disk report its failures.
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
    }

    private async Task SendGenerationAsync(NodeId other, byte[] generation, CancellationToken cancellationToken)
    {
        try
        {
            await _calls.CallAsync(other, (byte)PeerCallKind.RememberAge, generation, cancellationToken);
        }
        catch (PeerCallException)
        {
            // The peer is down and gets the generation when it reconnects, or its release does not track generations.
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> HandleGenerationAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        if (request.Length < sizeof(long))
            throw new PeerCallException("A directory generation must have 8 bytes.");
        var generation = BinaryPrimitives.ReadInt64LittleEndian(request.Span);

        // Rollbacks are detected in the peer handshake, not here. If the peer's directory was rolled back, ignore its
        // generation until that exceeds the generation that this broker remembers.
        if (generation > _peerGenerations.HighestBefore(from))
            await _peerGenerations.RecordPeerGenerationAsync(from, generation).WaitAsync(cancellationToken);
        return ReadOnlyMemory<byte>.Empty;
    }
}
