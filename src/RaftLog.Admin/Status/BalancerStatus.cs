namespace RaftLog.Admin.Status;

/// <summary>The outcome of the balancer's last round.</summary>
/// <param name="State">One of the constants here. It is a string, because the CLI must accept newer states.</param>
/// <param name="Detail">The activity or the obstacle, as a sentence.</param>
internal sealed record BalancerStatus(string State, string Detail)
{
    internal const string Off = "off";
    internal const string Waiting = "waiting";
    internal const string Repairing = "repairing";
    internal const string Balancing = "balancing";
    internal const string Blocked = "blocked";
    internal const string Constrained = "constrained";
    internal const string Balanced = "balanced";
}
