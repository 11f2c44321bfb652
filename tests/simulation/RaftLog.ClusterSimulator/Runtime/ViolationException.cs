namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>Ends a scenario that cannot continue after a violation.</summary>
internal sealed class ViolationException(string claim, string detail) : Exception(detail)
{
    internal Violation Violation { get; } = new(claim, detail);
}
