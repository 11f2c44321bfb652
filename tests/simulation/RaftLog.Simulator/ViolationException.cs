namespace RaftLog.Simulator;

/// <summary>An invariant violation, which ends the run.</summary>
internal sealed class ViolationException(string claim, string detail) : Exception($"{claim}: {detail}");
