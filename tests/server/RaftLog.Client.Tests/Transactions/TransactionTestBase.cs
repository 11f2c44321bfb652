using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Transactions;

/// <summary>A client, and a name that is one test's topic, transactional id and group.</summary>
/// <param name="broker">The broker to connect to.</param>
/// <param name="isV2">Whether producers use transaction protocol v2.</param>
public abstract class TransactionTestBase(BrokerUnderTest broker, bool isV2) : IAsyncLifetime
{
    private protected const int RecordBytesMax = 10_000;

    private protected static CancellationToken Ct => TestContext.Current.CancellationToken;

    private protected RaftLogClient Client { get; } = broker.Connect();

    private protected string Name { get; } = BrokerUnderTest.NewTopic();

    private protected FaultProxy Proxy => broker.Proxy;

    private protected bool IsV2 => isV2;

    public virtual async ValueTask InitializeAsync() =>
        await Client.Admin.CreateTopicAsync(
            new(Name) { Partitions = 2, Config = { ["max.message.bytes"] = $"{RecordBytesMax}" } },
            ct: Ct
        );

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Proxy.ReleaseHeldResponses();
        return Client.DisposeAsync();
    }

    private protected Producer<string, string> NewProducer(TimeSpan? timeout = null) =>
        Client.CreateProducer<string, string>(
            new()
            {
                TransactionalId = Name,
                MayUseTransactionsV2 = isV2,
                TransactionTimeout = timeout ?? TimeSpan.FromMinutes(5),
            }
        );

    /// <summary>Begins a transaction, and writes to both partitions in turn.</summary>
    private protected async Task<Transaction<string, string>> WriteAsync(
        Producer<string, string> producer,
        params string[] values
    )
    {
        var transaction = await producer.BeginTransactionAsync(Ct);
        for (var i = 0; i < values.Length; i++)
            await transaction.EnqueueAsync(Name, "k", values[i], new() { Partition = i % 2 }, Ct);
        await producer.FlushAsync(Ct);
        return transaction;
    }

    private protected async Task CommitAsync(Producer<string, string> producer, params string[] values) =>
        await (await WriteAsync(producer, values)).CommitAsync(Ct);

    /// <summary>The values of both partitions, sorted.</summary>
    private protected async Task<string> ReadAsync(Isolation isolation = Isolation.ReadCommitted)
    {
        await using var reader = Client.CreateReader<string, string>(Name, new() { Isolation = isolation });
        return string.Join(
            ' ',
            await reader
                .ReadAsync(Position.Earliest, Position.End, Ct)
                .Select(static r => r.Value)
                .Order(StringComparer.Ordinal)
                .ToListAsync(Ct)
        );
    }

    /// <summary>Reads the committed values once all partitions have the last transaction's marker.</summary>
    private protected async Task<string> ReadSettledAsync()
    {
        await Waiting.UntilAsync(async () =>
            (await Client.Admin.DescribeTransactionAsync(Name, Ct)).State
                is "Empty"
                    or "CompleteCommit"
                    or "CompleteAbort"
        );
        return await ReadAsync();
    }
}
