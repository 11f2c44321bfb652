using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>The faults that destroy no durable data. Any number of them may overlap.</summary>
internal enum Fault
{
    Kill,
    PowerCut,

    /// <summary>A power cut between two of a broker's next disk operations.</summary>
    PowerCutInWrite,

    /// <summary>A power cut of all machines.</summary>
    Blackout,

    Pause,

    /// <summary>One broker's traffic stalls in both directions.</summary>
    Isolation,

    /// <summary>The traffic from one broker to another stalls.</summary>
    OneWayPartition,

    HungDisk,

    /// <summary>Another program fills a broker's volume.</summary>
    FullDisk,

    /// <summary>One broker cannot reach the object store.</summary>
    StoreOutage,

    ClientKill,
    ClientPause,
    ClientDisconnect,

    /// <summary>The traffic from one client to one broker stalls, so its requests arrive after their retries.</summary>
    ClientPartition,
}

/// <summary>Injects faults at random times. Each fault ends by itself.</summary>
internal sealed class Faults(Deployment deployment)
{
    private const int DurationMsMax = 10_000;

    private readonly World _world = deployment.World;

    /// <summary>Completes when the last fault has ended.</summary>
    internal async Task RunAsync(TimeSpan until)
    {
        var swarm = deployment.Swarm;
        List<Task> running = [];
        while (swarm.Faults.Count > 0 && _world.Now < until)
        {
            await _world.DelayAsync(_world.RandomTime(0, swarm.FaultPauseMsMax));
            var duration = _world.RandomTime(10, _world.Pick([DurationMsMax / 10, DurationMsMax]));
            running.Add(Task.WhenAll(InjectAsync(_world.Pick(swarm.Faults), duration), _world.DelayAsync(duration)));
        }

        await Task.WhenAll(running);
    }

    private Task InjectAsync(Fault fault, TimeSpan duration)
    {
        var site = deployment.Standby is { } standby && _world.Random.Chance(0.5) ? standby : deployment.Site;
        var cluster = site.Cluster;
        var (machine, other) = (_world.Pick(cluster.Machines), _world.Pick(cluster.Machines));
        var program = _world.Pick(deployment.Workload.Programs);
        var target = fault >= Fault.ClientKill ? program.Client.Name : $"other broker {other.Id}";
        _world.Count(
            $"fault {fault}",
            $"{(site == deployment.Site ? "" : "standby ")}broker {machine.Id}, {target}, for {duration.TotalSeconds:F3} s"
        );
        switch (fault)
        {
            case Fault.Kill:
                machine.Kill();
                return site.Supervisor.KeepDownAsync(machine, duration);
            case Fault.PowerCut:
                return site.Supervisor.CutPowerAsync(machine, duration);
            case Fault.PowerCutInWrite:
                return site.Supervisor.CutPowerInWriteAsync(machine, duration);
            case Fault.Blackout:
                return Task.WhenAll(cluster.Machines.Select(each => site.Supervisor.CutPowerAsync(each, duration)));
            case Fault.Pause:
                machine.Pause(duration);
                break;
            case Fault.Isolation:
                cluster.Network.Isolate(machine.Id, duration);
                break;
            case Fault.OneWayPartition:
                cluster.Network.Stall(machine.Id, other.Id, duration);
                break;
            case Fault.HungDisk:
                machine.HangDisk(duration);
                break;
            case Fault.FullDisk:
                return FillDiskAsync(machine, duration);
            case Fault.StoreOutage when machine.Process is { } process:
                site.StoreOutages[process.Time] = _world.Now + duration;
                break;
            case Fault.ClientKill:
                program.Restart();
                break;
            case Fault.ClientPause:
                program.Client.Pause(duration);
                break;
            case Fault.ClientDisconnect:
                program.Client.Disconnect();
                break;
            case Fault.ClientPartition:
                cluster.Network.Stall(program.Client.Host, machine.Id, duration);
                break;
        }

        return Task.CompletedTask;
    }

    private async Task FillDiskAsync(Machine machine, TimeSpan duration)
    {
        if (machine.Disk.CapacityBytes is { } capacity)
            machine.Disk.ForeignBytes = capacity - machine.Disk.UsedBytes - _world.Pick([0, 0, 4 << 10, 1 << 20]);
        await _world.DelayAsync(duration);
        machine.Disk.ForeignBytes = 0;
    }
}
