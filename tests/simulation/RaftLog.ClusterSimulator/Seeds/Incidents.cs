using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>The events that destroy durable data, each with the manual's recovery.</summary>
internal enum Incident
{
    LostMajority,
    ClusterRestore,
    TopicRestore,

    /// <summary>Every data directory is replaced with an offline backup.</summary>
    Rollback,

    Promotion,
}

/// <summary>Causes an incident, and recovers from it while faults occur.</summary>
internal sealed class Incidents(Deployment deployment, Operator routine, BackupProcedures backups)
{
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(15);

    private readonly World _world = deployment.World;

    private Site Site => deployment.Site;

    internal async Task RunAsync(Incident incident)
    {
        var recover = await PrepareAsync(incident);
        var faults = new Faults(deployment).RunAsync(_world.Now + FaultTime);
        await routine.RunAsync(_world.Now + _world.RandomTime(1000, 8000), mayChangeLayout: false);
        if (incident == Incident.LostMajority)
            await Site.Health.AwaitAsync();
        _world.Count($"incident {incident}");
        deployment.IsInputRecovered = true;
        await recover();
        await Task.WhenAll(deployment.Workload.ResumeAsync(), routine.ExpireInputAsync(), faults);
        await Site.Health.AwaitAsync();
        deployment.Ledger.Losses.EndRecovery();
        await routine.PrepareAsync(Site);
        if (incident != Incident.Promotion)
            return;
        backups.Forget();
        await backups.BackUpAsync();
    }

    /// <summary>Takes the precaution that an incident needs, and returns the incident with its recovery.</summary>
    private async Task<Func<Task>> PrepareAsync(Incident incident)
    {
        if (
            deployment.Swarm.Incidents.Contains(Incident.Rollback)
            && (!backups.HasOfflineBackup || _world.Random.Chance(0.3))
        )
        {
            await _world.DelayAsync(_world.RandomTime(0, 4000));
            await backups.BackUpOfflineAsync();
            await Site.Health.AwaitAsync();
        }

        if (incident == Incident.Promotion)
        {
            var failover = new Failover(deployment, routine);
            await failover.StartMirrorAsync();
            return failover.PromoteAsync;
        }

        return incident switch
        {
            Incident.ClusterRestore => backups.RestoreClusterAsync,
            Incident.TopicRestore => backups.RestoreTopicAsync,
            Incident.Rollback => backups.RollBackAsync,
            _ => () => new LostMajority(deployment).RunAsync(routine.AnyPartition()),
        };
    }
}
