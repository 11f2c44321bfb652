namespace RaftLog.Simulator;

/// <summary>The result of running one seed.</summary>
/// <param name="Violation">The violated invariant, with details; null if all held.</param>
/// <param name="TraceHash">Equal for equal runs.</param>
/// <param name="Statistics">The run's event, fault and coverage counts.</param>
public sealed record Outcome(string? Violation, ulong TraceHash, Statistics Statistics);
