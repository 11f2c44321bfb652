namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>A transaction with one record, which does not time out during a test. Disposing it aborts it.</summary>
internal sealed class OpenTransaction(Producer<string, string> producer, Transaction<string, string> transaction)
    : IAsyncDisposable
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    internal static async Task<OpenTransaction> BeginAsync(LiveCluster cluster, string topic)
    {
        var producer = cluster.Client.CreateProducer<string, string>(
            new() { TransactionalId = "checkout", TransactionTimeout = TimeSpan.FromMinutes(10) }
        );
        var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendAsync(topic, "k", "undecided", ct: Ct);
        return new(producer, transaction);
    }

    internal async Task CommitAsync() => await transaction.CommitAsync(Ct);

    public ValueTask DisposeAsync() => producer.DisposeAsync();
}
