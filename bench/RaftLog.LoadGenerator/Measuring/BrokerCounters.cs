namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Metrics summed over all RaftLog brokers.</summary>
/// <param name="Syncs">The number of fsyncs.</param>
/// <param name="FullCollections">Garbage collections of generation 2.</param>
/// <param name="AllocatedBytes">Bytes allocated on the managed heap.</param>
internal sealed record BrokerCounters(long Syncs, long FullCollections, long AllocatedBytes)
{
    internal BrokerCounters Since(BrokerCounters before) =>
        new(Syncs - before.Syncs, FullCollections - before.FullCollections, AllocatedBytes - before.AllocatedBytes);
}
