using RaftLog.Records;

namespace RaftLog.Client.Hosting;

/// <summary>How the output of an <see cref="IExactlyOnceHandler{TKey,TValue}"/> is written.</summary>
public sealed record ExactlyOnceOptions
{
    /// <summary>
    /// How the transactional id begins, for permissions. The rest is new with each start, so all instances may have the same. By default the group and a
    /// hyphen.
    /// </summary>
    public string? TransactionalIdPrefix { get; set; }

    /// <summary>
    /// How long a transaction may take, which does not include the handler's work. For so long an instance that has crashed may keep readers waiting. By
    /// default 10 seconds.
    /// </summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How batches are compressed. By default not at all.</summary>
    public CompressionCodec Compression { get; set; }
}
