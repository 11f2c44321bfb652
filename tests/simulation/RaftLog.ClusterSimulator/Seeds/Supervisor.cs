using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Starts every broker that is down, unless a fault or the operator keeps it down.</summary>
internal sealed class Supervisor(SimulatedCluster cluster, double diskLatencyMsMax, bool hasSmallDisks = false)
{
    private const long VolumeBytes = 32 << 20;

    private readonly World _world = cluster.World;
    private readonly Dictionary<Machine, int> _holds = [];

    internal void Start(Machine machine)
    {
        if (_holds.GetValueOrDefault(machine) > 0 || machine.Process is not null)
            return;
        machine.DiskLatencyMsMax = diskLatencyMsMax;
        machine.Disk.CapacityBytes = hasSmallDisks ? VolumeBytes : null;
        var process = machine.Start();
        _world.Start(async () =>
        {
            try
            {
                await (await process.Started).Completion;
            }
            catch (Exception e)
            {
                if (process.Time.HasEnded)
                    return;

                // A new broker has no reserve yet, so it cannot start on a full disk.
                if (process.Started.IsCompletedSuccessfully || machine.Disk.Counters.FullWrites == 0)
                    _world.Fail("BrokersKeepRunning", $"broker {machine.Id}: {e}");
                _world.Count("start fails", $"broker {machine.Id}: {e.Message}");
                machine.Kill();
                await HoldAsync(machine, () => _world.DelayAsync(TimeSpan.FromSeconds(1)));
            }
        });
    }

    /// <summary>Kills the broker, and never starts it again.</summary>
    internal void Decommission(Machine machine)
    {
        _holds[machine] = _holds.GetValueOrDefault(machine) + 1;
        machine.Kill();
    }

    /// <summary>Starts the broker again only after <paramref name="outage"/> has ended.</summary>
    internal async Task HoldAsync(Machine machine, Func<Task> outage)
    {
        _holds[machine] = _holds.GetValueOrDefault(machine) + 1;
        await outage();
        _holds[machine]--;
        Start(machine);
    }

    internal Task KeepDownAsync(Machine machine, TimeSpan duration) =>
        HoldAsync(machine, () => _world.DelayAsync(duration));

    internal Task CutPowerAsync(Machine machine, TimeSpan duration)
    {
        machine.CutPower(silence: duration);
        return KeepDownAsync(machine, duration);
    }

    /// <summary>Cuts the power between two of the broker's next disk operations.</summary>
    internal async Task CutPowerInWriteAsync(Machine machine, TimeSpan duration)
    {
        var (disk, operations, outage) = (machine.Disk, _world.Random.Next(30), Task.CompletedTask);
        disk.BeforeChange = (_, _) =>
        {
            if (operations-- == 0 && machine.Disk == disk)
                outage = CutPowerAsync(machine, duration);
        };
        await _world.DelayAsync(duration);
        disk.BeforeChange = null;
        await outage;
    }
}
