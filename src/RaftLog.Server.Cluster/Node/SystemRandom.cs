using RaftLog.Raft;

namespace RaftLog.Server.Cluster.Node;

/// <summary>Randomness for election timeouts, from the runtime's shared generator.</summary>
internal sealed class SystemRandom : IRandom
{
    public int Next(int exclusiveMax) => Random.Shared.Next(exclusiveMax);
}
