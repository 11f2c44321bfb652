using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>Random numbers for an exhaustive search, which chooses everything itself.</summary>
internal sealed class NoChance : IRandom
{
    internal static readonly NoChance Instance = new();

    public int Next(int exclusiveMax) => 0;
}
