using RaftLog.Client.Hosting;

namespace RaftLog.Transfers;

/// <summary>
/// Stores a row for each record, and a receipt for each transfer. Some attempts fail after their save.
/// </summary>
internal sealed class RecordEffect(Bank bank) : IRecordHandler<int, string>
{
    public async ValueTask HandleAsync(ConsumedRecord<int, string> record, CancellationToken ct)
    {
        bank.Add(new Effect { Account = record.Key, Token = record.Value ?? "" });
        if (record.Topic == "transfers")
            await bank.AddRecordAsync("receipts", record.Key, record.Value, ct: ct);
        if (Random.Shared.Next(1000) > 0)
            return;
        await bank.SaveChangesAsync(ct);
        throw new InvalidOperationException("This attempt fails on purpose.");
    }
}
