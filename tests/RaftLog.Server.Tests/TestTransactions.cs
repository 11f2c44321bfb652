using Prometheus;
using RaftLog.Server.Cluster;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Observability;
using RaftLog.Server.Transactions;

namespace RaftLog.Server.Tests;

/// <summary>The transactions of a broker that is alone, and whose metrics nobody reads.</summary>
internal static class TestTransactions
{
    internal static TransactionService ServiceOf(CoordinatorServices services, GroupCoordinator groups)
    {
        var registry = Metrics.NewCustomRegistry();
        return new TransactionService(services, groups, new NoPeerCalls(), services.Time, new TransactionMetrics(Metrics.WithCustomRegistry(registry), registry));
    }
}
