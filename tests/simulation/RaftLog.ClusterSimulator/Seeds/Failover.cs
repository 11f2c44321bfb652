using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Builds a standby and promotes it, as docs/operating/mirroring.md describes.</summary>
internal sealed class Failover(Deployment deployment, Operator routine)
{
    private const string Route = $"mirrors/{Site.SourceName}";

    private readonly World _world = deployment.World;
    private readonly Site _standby = new(deployment.World, deployment.Swarm, new(), source: deployment.Site);
    private TimeSpan _checkpointAt;
    private List<string>? _forcedProblems;

    private AdminApiClient Api => _standby.Admin.Api;

    /// <summary>Completes at the first checkpoint.</summary>
    internal async Task StartMirrorAsync()
    {
        await _standby.StartAsync();
        await routine.PrepareAsync(_standby);
        deployment.Standby = _standby;
        await ApplyAsync("start", new MirrorStart());
        await _standby.RepeatAsync("the first checkpoint", TryReadCheckpointAsync);
    }

    internal async Task PromoteAsync()
    {
        if (_world.Random.Chance(0.25))
            await SwitchAsync();
        else
            await FailOverAsync();
        deployment.Recovered(_checkpointAt);
        await _standby.RepeatAsync("the promotion", async () =>
            await Api.GetAsync<MirrorList>("mirrors") is { Items: [{ State: MirrorCondition.Promoted }] }
        );

        if (_forcedProblems?.Contains("offsetsNotRaised") == true)
        {
            await _standby.RepeatAsync("raising the offsets", async () =>
                await ApplyAsync("promote", new MirrorPromotion(Force: true)) is { Problems: [] }
            );
        }
    }

    /// <summary>A planned switch loses nothing.</summary>
    private async Task SwitchAsync()
    {
        _world.Count("planned switch");
        deployment.Workload.Stop(static _ => true);
        await ApplyAsync("promote", new MirrorPromotion());
        _checkpointAt = _world.Now;
        deployment.ReplaceSite(_standby);
    }

    /// <summary>The link may stall first, so that the standby is still catching up when the primary is lost.</summary>
    private async Task FailOverAsync()
    {
        if (_world.Random.Chance(0.6))
        {
            var stall = _world.RandomTime(2000, 8000);
            deployment.Site.Cluster.Network.Isolate(SourceNetwork.Host, stall);
            await _world.DelayAsync(stall - TimeSpan.FromSeconds(1));
            if (deployment.Swarm.MayTrim)
                await routine.TrimAsync();
            await _world.DelayAsync(_world.RandomTime(500, 3000));
        }

        deployment.ReplaceSite(_standby);
        await TryReadCheckpointAsync();
        var receipt = await ApplyAsync("promote", new MirrorPromotion(Force: true));
        _forcedProblems = [.. receipt.Problems.Select(static each => each.Code)];
        _standby.Health.WasPromotedByForce = true;
    }

    private Task<MirrorReceipt> ApplyAsync(string verb, object request) =>
        _standby.RepeatAsync($"mirror {verb}", async () =>
            await Api.PostAsync<MirrorReceipt>($"{Route}/{verb}", request) is { IsApplied: true } receipt
                ? receipt
                : null
        );

    private async Task<bool> TryReadCheckpointAsync()
    {
        if (await Api.GetAsync<MirrorList>("mirrors") is not { Items: [{ CheckpointAt: { } ms }] })
            return false;
        _checkpointAt = DateTimeOffset.FromUnixTimeMilliseconds(ms) - World.Epoch;
        _world.Note($"== checkpoint of {_checkpointAt.TotalSeconds:F3}");
        return true;
    }
}
