using RaftLog.ClusterSimulator.Backups;
using RaftLog.ClusterSimulator.Disks;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.ClusterSimulator.Seeds;
using RaftLog.ClusterSimulator.Upgrades;

namespace RaftLog.ClusterSimulator;

/// <summary>A generator of runs. The command line and the bug bank use its name.</summary>
internal sealed record Model(string Name, Func<World, Task> Scenario)
{
    /// <summary>The first is the default.</summary>
    internal static IReadOnlyList<Model> All { get; } =
    [
        new("brokers", static world => SeedRun.RunAsync(world)),
        new("unclean-elections", static world => SeedRun.RunAsync(world, Incident.LostMajority)),
        new("restores", static world =>
            SeedRun.RunAsync(world, Incident.ClusterRestore, Incident.TopicRestore, Incident.Rollback)
        ),
        new("promotions", static world => SeedRun.RunAsync(world, Incident.Promotion)),
        new("backups", BackupModel.RunAsync),
        new("disks", static world => new DiskModel(world, world.Pick(Enum.GetValues<DiskFilling>())).RunAsync()),
        new("upgrades", static world => new UpgradeModel(world, world.Pick(StoredCluster.Outdated)).RunAsync()),
    ];

    /// <summary>The violation is null if the seed has passed.</summary>
    internal async Task<(World World, Violation? Violation)> RunAsync(ulong seed, TextWriter? trace = null)
    {
        var world = new World(seed, trace);
        try
        {
            return (world, await world.RunAsync(() => Scenario(world)));
        }
        catch (Exception e)
        {
            return (world, (e as ViolationException)?.Violation ?? new("NothingThrows", $"{e}"));
        }
    }
}
