using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>Random numbers for an exhaustive search, which chooses everything itself.</summary>
internal sealed class ConstantRandom : IRandom
{
    internal static readonly ConstantRandom Instance = new();

    public int Next(int exclusiveMax) => 0;
}
