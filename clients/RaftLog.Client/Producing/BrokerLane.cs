using RaftLog.Client.Connections;

namespace RaftLog.Client.Producing;

/// <summary>What one producer has for one broker. The sender's own.</summary>
internal sealed class BrokerLane(BrokerAddress address)
{
    /// <summary>With few requests under way, those behind them gather more batches each.</summary>
    internal const int UnderWayMax = 5;

    /// <summary>Exchanges that are over, with their memory, for the next ones.</summary>
    private readonly Stack<ProduceExchange> _idle = new();

    internal BrokerAddress Address => address;

    /// <summary>Lines that have a batch for this broker, in turn.</summary>
    internal Queue<PartitionLine> Lines { get; } = new();

    internal BrokerConnection? Connection { get; set; }

    internal RequestLimit RequestLimit { get; } = new(address);

    internal bool IsConnecting { get; set; }

    /// <summary>How many requests are not answered.</summary>
    internal int UnderWay { get; set; }

    internal ProduceExchange? Take() => _idle.TryPop(out var exchange) ? exchange : null;

    internal void Put(ProduceExchange exchange)
    {
        exchange.Clear();
        _idle.Push(exchange);
    }
}
