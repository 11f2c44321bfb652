namespace RaftLog.ClusterSimulator.Claims;

/// <summary>The topics of the workload.</summary>
internal static class Topics
{
    /// <summary>The producers write here, and every group reads it.</summary>
    internal const string Events = "events";

    /// <summary>The output of the groups.</summary>
    internal const string Results = "results";

    internal const string DeadLetters = "dlq.Queue";
}
