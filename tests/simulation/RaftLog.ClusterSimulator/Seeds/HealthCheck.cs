using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Clients;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>The operator's <c>raftlog cluster health</c>.</summary>
internal sealed class HealthCheck(AdminClient admin)
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    internal static readonly TimeSpan RecoveryTimeMax = TimeSpan.FromMinutes(3);

    /// <summary>Null if the asked broker did not respond.</summary>
    internal Overview? Latest { get; private set; }

    internal bool WasPromotedByForce { get; set; }

    internal async Task<bool> IsHealthyAsync() =>
        (Latest = await admin.Api.GetAsync<Overview>("overview")) is { } overview
        && (overview.Health == ClusterHealth.Healthy || overview.Problems.All(IsReportOfLoss))
        && admin.Client.Cluster.Machines.All(static machine => machine.IsReady);

    /// <summary>Waits until the cluster is healthy, and fails the run if it stays unhealthy.</summary>
    /// <param name="act">The operator's reaction to each failed check.</param>
    internal async Task AwaitAsync(Func<Task>? act = null)
    {
        var world = admin.Client.World;
        if (!await world.UntilAsync(CheckAsync, RecoveryTimeMax, Interval))
            world.Fail("ClusterHeals", ToString());

        async Task<bool> CheckAsync()
        {
            if (await IsHealthyAsync())
                return true;
            await (act?.Invoke() ?? Task.CompletedTask);
            return false;
        }
    }

    public override string ToString() =>
        Latest is null
            ? "no response"
            : $"{Latest.Health}: {string.Join("; ", Latest.Problems.Select(static p => p.Message))}";

    /// <summary>For an hour after a forced promotion, health reports that the source had more records.</summary>
    private bool IsReportOfLoss(Finding problem) =>
        WasPromotedByForce && problem.Message.EndsWith(": sourceAhead.", StringComparison.Ordinal);
}
