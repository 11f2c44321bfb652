using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Server;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>A broker's machine: its disk, its clock, and the broker process that currently runs there.</summary>
internal sealed class Machine(SimulatedCluster cluster, int id)
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    private readonly World _world = cluster.World;
    private TimeSpan _diskHangsUntil;

    internal int Id => id;

    internal SimulatedDisk Disk { get; private set; } = new(cluster.World.Random.NextUInt64());

    internal int Boots { get; private set; }

    internal TimeSpan WallClockSkew { get; set; }

    internal double DiskLatencyMsMax { get; set; } = 2;

    /// <summary>True for a second machine with the id of a broker. Messages to that id go to the first.</summary>
    internal bool IsImpostor { get; init; }

    /// <summary>Replaces the cluster's object store for this machine.</summary>
    internal IObjectStore? OwnStore { get; set; }

    /// <summary>Null while no broker runs.</summary>
    internal BrokerProcess? Process { get; private set; }

    internal bool IsReady => Process is { Started.IsCompletedSuccessfully: true };

    internal BrokerServer Server =>
        IsReady ? Process!.Started.Result : throw new InvalidOperationException($"Broker {id} is not ready.");

    internal BrokerProcess Start(Action<BrokerOptions>? alter = null, CancellationToken giveUp = default)
    {
        if (Process is not null)
            throw new InvalidOperationException($"Broker {id} is already running.");
        var options = cluster.OptionsOf(id);
        alter?.Invoke(options);
        return Process = new BrokerProcess(cluster, this, options, giveUp);
    }

    /// <summary>SIGTERM. Completes when the process has exited, or was killed meanwhile.</summary>
    internal async Task StopAsync()
    {
        var process = Process;
        if (IsReady)
        {
            var stopping = Server.StopAsync(ShutdownTimeout);
            if (!await _world.UntilAsync(() => stopping.IsCompleted || Process != process, 6 * ShutdownTimeout))
                _world.Fail("BrokersStop", $"broker {id} does not stop");
            else if (Process == process)
                await stopping;
        }

        if (Process == process)
            Kill();
    }

    /// <summary>kill -9: the page cache survives.</summary>
    internal void Kill() => End(CrashMode.KeepingAll);

    /// <summary>
    /// Loses any part of the unsynced data. Other hosts notice nothing for <paramref name="silence"/>.
    /// </summary>
    internal void CutPower(TimeSpan silence)
    {
        cluster.Network.Isolate(id, silence);
        End(CrashMode.Random);
        Boots++;
    }

    /// <summary>Kills the broker, and installs an empty disk.</summary>
    internal void ReplaceDisk(SimulatedDisk? with = null)
    {
        Kill();
        Disk = with ?? new SimulatedDisk(_world.Random.NextUInt64());
    }

    /// <summary>SIGSTOP, and SIGCONT after <paramref name="duration"/>.</summary>
    internal void Pause(TimeSpan duration)
    {
        Process?.Time.PausedUntil = _world.Now + duration;
        cluster.Network.Stall(Network.AnyHost, id, duration);
    }

    internal void HangDisk(TimeSpan duration) => _diskHangsUntil = _world.Now + duration;

    internal TimeSpan NextDiskLatency() =>
        _world.RandomTime(0.05, DiskLatencyMsMax)
        + (_diskHangsUntil > _world.Now ? _diskHangsUntil - _world.Now : TimeSpan.Zero);

    /// <summary>
    /// The ended process keeps the old disk, so work items that it has queued cannot change the new one.
    /// </summary>
    private void End(CrashMode mode)
    {
        var process = Process;
        (Process, Disk) = (null, Disk.Clone());
        Disk.Crash(mode);
        process?.End();
    }
}
