using RaftLog.Records;

namespace RaftLog.Client.Hosting;

/// <summary>Options for writing the output of an <see cref="IExactlyOnceHandler{TKey,TValue}"/>.</summary>
public sealed record ExactlyOnceOptions
{
    /// <summary>
    /// The prefix of the transactional id, for use in ACLs. A unique suffix is generated at each start, so all
    /// instances can share a prefix. Defaults to the group id followed by a hyphen.
    /// </summary>
    public string? TransactionalIdPrefix { get; set; }

    /// <summary>
    /// The transaction timeout, which does not include the handler's processing time. A crashed instance can block
    /// <c>read_committed</c> consumers for this long. Defaults to 10 seconds.
    /// </summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The compression codec for batches. Defaults to none.</summary>
    public CompressionCodec Compression { get; set; }
}
