using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Bootstrap;

/// <summary>The next bootstrap action for a broker without a cluster.</summary>
internal closed record BootstrapStep
{
    /// <summary>Poll again shortly, because a precondition is not met.</summary>
    /// <param name="Missing">The reason for waiting, for logging.</param>
    internal sealed record Wait(string Missing) : BootstrapStep;

    /// <summary>Persist this formation, then poll again.</summary>
    internal sealed record Persist(Formation Formation) : BootstrapStep;

    /// <summary>The formation is complete and persisted, so the broker may use it.</summary>
    internal sealed record Done(Formation Formation) : BootstrapStep;

    /// <summary>The seeds conflict, and an operator must intervene.</summary>
    /// <param name="Reason">A description of the problem and its fix.</param>
    internal sealed record Reject(string Reason) : BootstrapStep;
}
