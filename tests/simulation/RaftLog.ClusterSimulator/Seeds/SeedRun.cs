using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// One seed: forms a cluster, runs clients through incidents, faults and procedures, lets it recover, and checks it.
/// </summary>
internal static class SeedRun
{
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMinutes(30);

    internal static async Task RunAsync(World world, params Incident[] focus)
    {
        var deployment = new Deployment(world, focus);
        var backups = new BackupProcedures(deployment);
        var routine = new Operator(deployment, backups);
        world.Note($"== {deployment.Swarm}");
        world.After(RunTimeMax, () => world.Fail("OperationsEnd", $"the run does not end; {deployment.Site.Health}"));
        await deployment.Site.StartAsync();
        await routine.SetUpAsync();
        deployment.Workload.Start();

        foreach (var incident in deployment.Swarm.Incidents)
            await new Incidents(deployment, routine, backups).RunAsync(incident);
        var end = world.Now + TimeSpan.FromSeconds(deployment.Swarm.Incidents.Count == 0 ? 30 : 5);
        await Task.WhenAll(new Faults(deployment).RunAsync(end), routine.RunAsync(end, mayChangeLayout: true));
        world.Note("== the faults have ended");

        await deployment.Site.Health.AwaitAsync();
        await new FinalCheck(deployment).RunAsync();
    }
}
