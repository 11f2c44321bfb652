using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Everything that the clients and the operator were told. The claims use nothing else.</summary>
internal sealed class Ledger
{
    private readonly World _world;

    internal Ledger(World world)
    {
        (_world, Elections) = (world, new UncleanElections(world));
        Records = new RecordLedger(world, Elections);
        Transactions = new TransactionLedger(world, Elections);
        Groups = new GroupLedger(world, Elections);
        Queue = new QueueLedger(world, Elections);
    }

    internal UncleanElections Elections { get; }

    internal RecordLedger Records { get; }

    internal TransactionLedger Transactions { get; }

    internal GroupLedger Groups { get; }

    internal QueueLedger Queue { get; }

    /// <summary>Fails the run if a valid request got an error that a real client treats as fatal.</summary>
    internal void Expect(KafkaClient client, IWireMessage? response)
    {
        if (response.Error() != ErrorCode.None)
            _world.Fail("ErrorsAreRetriable", $"{client.Name}: {client.LastError}");
    }
}
