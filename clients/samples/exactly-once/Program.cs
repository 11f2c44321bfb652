using RaftLog.Client;

await using var client = new RaftLogClient(args.FirstOrDefault() ?? "localhost:9092");
await using var shop = client.CreateProducer<string, string>();
await shop.SendAsync("purchases", "ann", "one coffee");
await shop.SendAsync("purchases", "ann", "two teas");
await client.Admin.CreateTopicAsync(new("receipts"), ifNotExists: true);

await await Task.WhenAny(BillAsync(), PrintAsync());

// Writes one receipt for each purchase, wherever it fails and whenever the program is killed.
async Task BillAsync()
{
    await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "till-1" });
    await producer.InitTransactionsAsync();
    await using var consumer = client.CreateConsumer<string, string>(
        new()
        {
            GroupId = "tills",
            Topics = ["purchases"],
            AckMode = AckMode.Transactional,
        }
    );
    var attempt = 1;
    await foreach (var batch in consumer.ReadBatchesAsync())
    {
        try
        {
            await using var transaction = await producer.BeginTransactionAsync();
            foreach (var purchase in batch)
                await transaction.SendAsync("receipts", purchase.Key, $"{purchase.Value}, attempt {attempt}");
            if (attempt == 1)
                throw new IOException("The till is out of paper.");
            await transaction.SendOffsetsAsync(batch);
            await transaction.CommitAsync();
        }
        catch (Exception e) when (e is IOException or RaftLogException { IsFatal: false })
        {
            Console.WriteLine($"{e.Message} Uncommitted records will be redelivered.");
            attempt++;
        }
    }
}

async Task PrintAsync()
{
    await using var reader = client.CreateReader<string, string>("receipts");
    var count = 0;
    await foreach (var receipt in reader.ReadAsync(Position.Earliest))
        Console.WriteLine($"receipt {++count}: {receipt.Value}");
}
