using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Handlers;

namespace RaftLog.Server.Tests;

internal static class TestGroups
{
    /// <summary>Creates a group coordinator that shares the handlers' services, and so their injected faults.</summary>
    internal static GroupCoordinator CoordinatorOf(HandlerServices services) =>
        new(
            new CoordinatorServices
            {
                Cluster = services.Cluster,
                Partitions = services.Partitions,
                Blocking = services.Blocking,
                Payloads = services.Payloads,
                Deadlines = services.Deadlines,
                Time = services.Time,
                Logger = services.Logger,
            },
            new TestGroupObserver()
        );
}
