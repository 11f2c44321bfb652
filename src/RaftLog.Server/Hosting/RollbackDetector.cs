using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Detects a rollback of this broker's data directory. A file copy is detected locally; an older disk snapshot is detected from the generations that
/// peers remember. All replicas then become suspect before any of their votes count (ADR 0006). Thread-safe.
/// </summary>
/// <param name="age">This directory's generation and the remembered generations of peers.</param>
/// <param name="location">The directory's path, for log messages.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class RollbackDetector(DirectoryGeneration age, string location, TimeProvider time, ILogger logger) : IDirectoryGenerations
{
    /// <summary>
    /// The maximum startup wait for the generations that peers remember. A slower peer reports its value on connecting, and gets no vote from this
    /// broker before that.
    /// </summary>
    private static readonly TimeSpan HearingMax = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private ReplicationHost? _host;
    private Task _passing = Task.CompletedTask;
    private bool _isDistrusted;
    private volatile bool _isOpen;

    /// <inheritdoc/>
    public long Own => age.Current;

    /// <summary>Advances the generation for this start. Call before connecting to peers or opening any replica.</summary>
    internal async Task StartAsync(ReplicationHost host)
    {
        _host = host;
        host.Doubt.IsForgetful = age.IsForgetful;
        if (age.Doubt is { } doubt) await DistrustAsync(doubt);
        await Task.Run(() => age.Grow());
        if (!age.CanTellCopies) Log.CopiesLookAlike(logger, location);
    }

    /// <summary>Ends rollback handling, once all partitions assigned to this broker are open.</summary>
    internal void Settle()
    {
        _isOpen = true;
        _host!.Doubt.IsForgetful = false;
        try
        {
            age.Settle();
        }
        catch (DiskException)
        {
            // Safe to ignore: the next start just repeats the same precautions.
        }
    }

    /// <summary>Waits for the peers to report the generation that they remember for this directory.</summary>
    internal async Task HearAsync(IPeerNetwork network, CancellationToken cancellationToken)
    {
        try
        {
            await network.HeardAsync().WaitAsync(HearingMax, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // A slow peer must not block startup.
        }
    }

    /// <inheritdoc/>
    public long HighestBefore(PeerIdentity peer) => age.HighestBefore(peer.NodeUuid, peer.Incarnation);

    /// <inheritdoc/>
    public Task RememberAsync(PeerIdentity peer, long age) => Task.Run(() => Remember(peer, age));

    /// <inheritdoc/>
    public Task PassAsync(PeerIdentity peer, long remembered)
    {
        lock (_gate) return _passing = PassAsync(_passing, peer, remembered);
    }

    private void Remember(PeerIdentity peer, long heard) => age.Remember(peer.NodeUuid, peer.Incarnation, heard);

    /// <summary>Handles the generation that one peer remembers. Calls are serialized, because every connection reports one.</summary>
    private async Task PassAsync(Task before, PeerIdentity peer, long remembered)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (remembered < age.Current) return;

        // Mark replicas suspect only once per run: a replica refilled since then is intact, whatever other peers remember.
        if (!_isDistrusted) await DistrustAsync($"broker {peer.Node} has seen a later state of it");
        age.Grow(above: remembered, wentBack: true);
        if (_isOpen) Settle();
    }

    private async Task DistrustAsync(string reason)
    {
        Log.DirectoryWentBack(logger, location, reason, _host!.ListReplicas().Count());
        await _host.Doubt.DistrustAllAsync();
        _isDistrusted = true;
    }
}
