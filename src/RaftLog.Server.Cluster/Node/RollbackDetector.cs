using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Detects a rollback of this broker's data directory. A file copy is detected locally; an older disk snapshot is
/// detected from the generations that peers remember. All replicas then become suspect before any of their votes count
/// (ADR 0006). Thread-safe.
/// </summary>
/// <param name="generation">This directory's generation and the remembered generations of peers.</param>
/// <param name="location">The directory's path, for log messages.</param>
internal sealed class RollbackDetector(
    DirectoryGeneration generation,
    string location,
    TimeProvider time,
    ILogger logger
) : IDirectoryGenerations
{
    /// <summary>
    /// The maximum time that startup waits for peers to report the generation that they remember for this directory. A
    /// slower peer reports the generation when it connects, and gets no vote from this broker until then.
    /// </summary>
    private static readonly TimeSpan PeerResponseTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private ReplicationHost? _host;
    private Task _advancing = Task.CompletedTask;
    private Task _recording = Task.CompletedTask;
    private bool _isMarkedSuspect;
    private volatile bool _isStarted;
    private volatile bool _isOpen;

    /// <inheritdoc/>
    /// <remarks>Before this start has advanced the generation, peers would mistake it for a rollback.</remarks>
    public long LocalGeneration => _isStarted ? generation.Current : 0;

    /// <summary>
    /// Advances the generation for this start. Call before accepting peers or opening any replica.
    /// </summary>
    internal async Task StartAsync(ReplicationHost host)
    {
        _host = host;
        host.Rollback.MayHaveLostReplicas = generation.MayHaveLostReplicas;
        if (generation.RollbackEvidence is { } reason)
            await MarkReplicasSuspectAsync(reason);
        await Task.Run(() => generation.Increment());
        _isStarted = true;
        if (!generation.CanDetectCopies)
            NodeLog.CopiesLookAlike(logger, location);
    }

    /// <summary>Ends rollback handling, once all partitions assigned to this broker are open.</summary>
    internal void Complete()
    {
        _isOpen = true;
        _host?.Rollback.MayHaveLostReplicas = false;
        try
        {
            generation.ClearRollback();
        }
        catch (DiskException)
        {
            // Safe to ignore: the next start just repeats the same precautions.
        }
    }

    /// <summary>Waits for the peers to report the generation that they remember for this directory.</summary>
    internal async Task WaitForPeersAsync(IPeerNetwork network, CancellationToken cancellationToken)
    {
        try
        {
            await network.WaitForFirstContactAsync().WaitAsync(PeerResponseTimeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // A slow peer must not block startup.
        }
    }

    public long HighestBefore(PeerIdentity peer) => generation.HighestBefore(peer.NodeUuid, peer.Incarnation);

    /// <inheritdoc/>
    /// <remarks>
    /// Peers keep calling while the disk hangs, so the writes queue up without a thread each. A failed disk ends the
    /// wait, as an I/O error does: this broker may need the peer to transfer its leaderships.
    /// </remarks>
    public Task RecordPeerGenerationAsync(PeerIdentity peer, long age)
    {
        if (generation.HasRecorded(peer.NodeUuid, age))
            return Task.CompletedTask;
        lock (_gate)
            return Task.WhenAny(_recording = RecordAsync(_recording, peer, age), _host!.Disk.Failed);
    }

    public Task AdvancePastAsync(PeerIdentity peer, long remembered)
    {
        lock (_gate)
            return _advancing = PassAsync(_advancing, peer, remembered);
    }

    private async Task RecordAsync(Task before, PeerIdentity peer, long reported)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        generation.RecordPeer(peer.NodeUuid, peer.Incarnation, reported);
    }

    /// <summary>
    /// Handles the generation that one peer remembers. Calls are serialized, because every connection reports a
    /// generation.
    /// </summary>
    private async Task PassAsync(Task before, PeerIdentity peer, long remembered)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (remembered < generation.Current)
            return;

        // Mark replicas suspect only once per run: a replica refilled since then is intact, whatever other peers
        // remember.
        if (!_isMarkedSuspect)
            await MarkReplicasSuspectAsync($"broker {peer.Node} has seen a later state of it");
        generation.Increment(above: remembered, wasRolledBack: true);
        if (_isOpen)
            Complete();
    }

    private async Task MarkReplicasSuspectAsync(string reason)
    {
        NodeLog.DirectoryWentBack(logger, location, reason, _host!.ListReplicas().Count());
        await _host.Rollback.MarkAllSuspectAsync();
        _isMarkedSuspect = true;
    }
}
