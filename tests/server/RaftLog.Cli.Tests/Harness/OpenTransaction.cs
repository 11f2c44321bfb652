namespace RaftLog.Cli.Tests;

/// <summary>
/// A transaction with one record in partition 0. It does not time out during a test, and disposing it aborts it.
/// </summary>
internal sealed class OpenTransaction(Producer<string, string> producer, Transaction<string, string> transaction)
    : IAsyncDisposable
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    internal static async Task<OpenTransaction> BeginAsync(
        LiveCluster cluster,
        string topic,
        string transactionalId = "checkout"
    )
    {
        var producer = cluster.Client.CreateProducer<string, string>(
            new() { TransactionalId = transactionalId, TransactionTimeout = TimeSpan.FromMinutes(10) }
        );
        var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendAsync(topic, "k", "undecided", new RecordOptions { Partition = 0 }, Ct);
        return new(producer, transaction);
    }

    internal async Task CommitAsync() => await transaction.CommitAsync(Ct);

    public ValueTask DisposeAsync() => producer.DisposeAsync();
}
