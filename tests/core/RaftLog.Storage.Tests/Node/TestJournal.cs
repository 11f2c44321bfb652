using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Node;

/// <summary>A small state journal on a simulated disk.</summary>
internal static class TestJournal
{
    internal static readonly Guid NodeUuid = new("11111111-2222-3333-4444-555555555555");
    internal static readonly Guid ReplicaUuid = new("aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeee01");
    internal static readonly StateJournalOptions Small = new() { GarbageRecordsMax = 4, ExtensionRecords = 2 };

    internal static SimulatedDisk NewDisk()
    {
        var disk = new SimulatedDisk(1);
        StateJournal.Create(disk, NodeUuid);
        return disk;
    }

    internal static StateJournal Open(SimulatedDisk disk, ManualFlushScheduler scheduler) =>
        StateJournal.Open(disk, NodeUuid, scheduler, Small);

    internal static RaftGroupId Group(int partition) => new(ReplicaUuid, partition);

    internal static JournaledReplica State(int term, int vote = 1) =>
        new(new Term(term), new NodeId(vote), ReplicaUuid, ReplicaFlags.None);
}
