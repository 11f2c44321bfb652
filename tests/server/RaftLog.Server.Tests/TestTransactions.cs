using Prometheus;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests;

/// <summary>Transaction support for tests of handlers, without metrics.</summary>
internal static class TestTransactions
{
    internal static TransactionService ServiceOf(CoordinatorServices services, GroupCoordinator groups)
    {
        var registry = Metrics.NewCustomRegistry();
        return new TransactionService(
            services,
            groups,
            new NoPeerCalls(TimeProvider.System),
            services.Time,
            new TransactionMetrics(Metrics.WithCustomRegistry(registry), registry)
        );
    }
}
