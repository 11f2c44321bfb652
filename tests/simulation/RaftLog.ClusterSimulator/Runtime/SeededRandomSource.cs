using RaftLog.Server.Cluster;

namespace RaftLog.ClusterSimulator.Runtime;

internal sealed class SeededRandomSource(DeterministicRandom random) : RandomSource
{
    public override int Next(int exclusiveMax) => random.Next(exclusiveMax);

    protected override void Fill(Span<byte> bytes)
    {
        foreach (ref var each in bytes)
            each = (byte)random.NextUInt64();
    }
}
