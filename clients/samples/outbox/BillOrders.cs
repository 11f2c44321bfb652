using RaftLog.Client;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;

namespace Outbox;

/// <summary>Bills each order once. The inbox commits the invoice, its record and the mark "handled" together.</summary>
internal sealed class BillOrders(Shop shop) : IRecordHandler<string, string>
{
    public async ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct)
    {
        var invoice = new Invoice { Text = $"{record.Value} for {record.Key}" };
        shop.Add(invoice);
        await shop.AddRecordAsync("shop-invoices", record.Key, invoice.Text, ct: ct);
        Console.WriteLine($"billed {invoice.Text}");
    }
}
