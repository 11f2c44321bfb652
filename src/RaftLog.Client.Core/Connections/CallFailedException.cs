namespace RaftLog.Client.Connections;

/// <summary>A single request to a single broker got no response. Never exposed to the application.</summary>
internal sealed class CallFailedException(Problem problem, bool mayHaveArrived)
    : Exception(problem.Detail, problem.Cause)
{
    internal Problem Problem => problem;

    /// <summary>False if the broker definitely did not receive the request.</summary>
    internal bool MayHaveArrived => mayHaveArrived;
}
