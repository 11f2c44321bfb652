namespace RaftLog.Admin.Models;

/// <summary>The balancer's state and settings.</summary>
/// <param name="State">
/// One of off, waiting, repairing, balancing, blocked, constrained and balanced; null if no controller reported it.
/// </param>
/// <param name="Detail">The activity or the obstacle; null if no controller reported it.</param>
/// <param name="ReassignmentsMax">The maximum number of partitions that the balancer reassigns at a time.</param>
/// <param name="BrokerDownTimeoutMs">The time after which the replicas of a fenced broker are recreated.</param>
/// <param name="Excluded">The brokers that are excluded from balancing.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record BalancerDetail(
    string? State,
    string? Detail,
    int ReassignmentsMax,
    long BrokerDownTimeoutMs,
    IReadOnlyList<int> Excluded,
    IReadOnlyList<Gap> Missing
);
