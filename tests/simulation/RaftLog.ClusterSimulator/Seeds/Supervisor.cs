using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Starts every broker that is down, unless a fault or the operator keeps it down.</summary>
internal sealed class Supervisor(SimulatedCluster cluster)
{
    private readonly World _world = cluster.World;
    private readonly Dictionary<Machine, int> _holds = [];

    internal void Start(Machine machine)
    {
        if (_holds.GetValueOrDefault(machine) > 0 || machine.Process is not null)
            return;
        var process = machine.Start();
        _world.Start(async () =>
        {
            try
            {
                await (await process.Started).Completion;
            }
            catch (Exception e)
            {
                if (!process.Time.HasEnded)
                    _world.Fail("BrokersKeepRunning", $"broker {machine.Id}: {e}");
            }
        });
    }

    /// <summary>Starts the broker again only after <paramref name="outage"/> has ended.</summary>
    internal async Task HoldAsync(Machine machine, Func<Task> outage)
    {
        _holds[machine] = _holds.GetValueOrDefault(machine) + 1;
        await outage();
        _holds[machine]--;
        Start(machine);
    }
}
