using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Everything that the clients and the operator were told. The claims use nothing else.</summary>
internal sealed class Ledger
{
    private readonly World _world;

    internal Ledger(World world)
    {
        (_world, Losses) = (world, new Losses(world));
        Records = new RecordLedger(world, Losses);
        Transactions = new TransactionLedger(world, Losses);
        Groups = new GroupLedger(world, Losses);
        Queue = new QueueLedger(world, Losses);
        Schemas = new SchemaLedger(world, Losses);
    }

    internal Losses Losses { get; }

    internal RecordLedger Records { get; }

    internal TransactionLedger Transactions { get; }

    internal GroupLedger Groups { get; }

    internal QueueLedger Queue { get; }

    internal SchemaLedger Schemas { get; }

    /// <summary>The values of the records that the operator has deleted.</summary>
    internal HashSet<string> Trimmed { get; } = [];

    /// <summary>Fails the run if a valid request got an error that a real client treats as fatal.</summary>
    internal void Expect(KafkaClient client, IWireMessage? response)
    {
        if (response.Error() != ErrorCode.None)
            _world.Fail("ErrorsAreRetriable", $"{client.Name}: {client.LastError}");
    }
}
