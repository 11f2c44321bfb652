using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using RaftLog.Records;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>The options of an outbox and its relay.</summary>
public sealed class OutboxOptions
{
    /// <summary>The header in which each published record has its id, as the text of a GUID.</summary>
    public const string IdHeader = "raftlog-outbox-id";

    /// <summary>
    /// False if this process only adds records, and leaves the publishing to others. Defaults to true.
    /// </summary>
    public bool RunsRelay { get; set; } = true;

    /// <summary>
    /// The longest time until the relay finds a record of another process. It polls more often while records arrive.
    /// Defaults to 250 milliseconds.
    /// </summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The time after which another instance replaces a crashed or paused relay. Defaults to 10 seconds.
    /// </summary>
    public TimeSpan LeaseTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time between two attempts at a record that the cluster has rejected. Defaults to 5 seconds.
    /// </summary>
    public TimeSpan RetryInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The age of an unsent record at which the health check is degraded. Defaults to one minute.</summary>
    public TimeSpan DegradedAfter { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The start of the relay's <c>transactional.id</c>, for ACLs. Use the same text in all instances. Defaults to
    /// <c>raftlog-outbox-</c>.
    /// </summary>
    public string TransactionalIdPrefix { get; set; } = "raftlog-outbox-";

    /// <summary>The compression codec for batches. Defaults to none.</summary>
    public CompressionCodec Compression { get; set; }

    /// <summary>
    /// True to publish to this instance's cluster even if the outbox has published to another, as after a failover or
    /// in tests. Defaults to false, so that an instance with a wrong address takes no records away.
    /// </summary>
    public bool AllowsClusterChange { get; set; }

    /// <summary>
    /// Called in each <c>SaveChanges</c> after the interceptors, to add records for the entities' domain events. It
    /// must remove each event after adding its record, which a failed save keeps. A synchronous save blocks on it.
    /// </summary>
    public Func<DbContext, CancellationToken, ValueTask>? OnSaving { get; set; }

    /// <summary>Sets the options that a section names, and keeps the others.</summary>
    /// <param name="section">Its keys are the properties, without callbacks.</param>
    /// <exception cref="OptionsValidationException">The section is missing, or has invalid keys or values.</exception>
    public void ReadFrom(IConfigurationSection section) => new DatabaseOptionsReader(section).Read(this);

    internal string TransactionalIdOf(Guid outbox) => $"{TransactionalIdPrefix}{outbox:N}";

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        RaftLogClientOptions.CheckPositive(PollInterval, nameof(PollInterval));
        RaftLogClientOptions.CheckPositive(LeaseTimeout, nameof(LeaseTimeout));
        RaftLogClientOptions.CheckPositive(RetryInterval, nameof(RetryInterval));
        RaftLogClientOptions.CheckPositive(DegradedAfter, nameof(DegradedAfter));
        ArgumentNullException.ThrowIfNull(TransactionalIdPrefix);
        new ProducerOptions<byte[], byte[]> { Compression = Compression }.Check();
    }
}
