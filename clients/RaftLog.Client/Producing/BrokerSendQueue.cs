using RaftLog.Client.Connections;

namespace RaftLog.Client.Producing;

/// <summary>A producer's send state for one broker. Accessed only by the sender.</summary>
internal sealed class BrokerSendQueue(BrokerAddress address)
{
    /// <summary>The in-flight request limit. A low limit lets each later request collect more batches.</summary>
    internal const int InFlightMax = 5;

    /// <summary>Finished request objects, pooled with their buffers for reuse.</summary>
    private readonly Stack<ProduceExchange> _idle = new();

    internal BrokerAddress Address => address;

    /// <summary>The partitions with a batch ready for this broker, in round-robin order.</summary>
    internal Queue<PartitionBatchQueue> Partitions { get; } = new();

    internal BrokerConnection? Connection { get; set; }

    internal RequestLimit RequestLimit { get; } = new(address);

    internal bool IsConnecting { get; set; }

    internal int InFlight { get; set; }

    internal ProduceExchange? RentExchange() => _idle.TryPop(out var exchange) ? exchange : null;

    internal void ReturnExchange(ProduceExchange exchange)
    {
        exchange.Clear();
        _idle.Push(exchange);
    }
}
