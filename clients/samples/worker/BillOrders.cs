using RaftLog.Client;
using RaftLog.Client.Hosting;

namespace Worker;

/// <summary>
/// Works on each order. When it throws, the order is tried again; after three attempts it goes to the dead-letter
/// topic.
/// </summary>
internal sealed class BillOrders : IRecordHandler<string, string>
{
    public ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct)
    {
        if (record.Value == "a unicorn")
            throw new InvalidOperationException("Unicorns have no price.");
        Console.WriteLine($"billed {record.Value}");
        return ValueTask.CompletedTask;
    }
}
