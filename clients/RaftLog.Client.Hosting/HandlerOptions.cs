namespace RaftLog.Client.Hosting;

/// <summary>What a handler reads, and what becomes of records that it fails on.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record HandlerOptions<TKey, TValue>
{
    /// <summary>The group. All instances of the application that have the same one share the partitions.</summary>
    public string GroupId { get; set; } = "";

    /// <summary>The topics to read. One that does not exist yet is read when it does.</summary>
    public IReadOnlyCollection<string> Topics { get; set; } = [];

    /// <summary>Where to start in partitions of which the group has no offset yet. By default <see cref="Position.Earliest"/>.</summary>
    public Position StartAt { get; set; } = Position.Earliest;

    /// <summary>Which records of transactions are read. By default those that are committed.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>Reads the keys; null for the default format of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>Reads the values; null for the default format of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>
    /// How many records are worked on at a time, and which wait for each other. A record that is tried again keeps those behind it waiting.
    /// Not for batch handlers.
    /// </summary>
    public ProcessingOptions Processing { get; set; } = new();

    /// <summary>How often a record is tried before it goes to <see cref="DeadLetterTopic"/>. Without that topic it is tried until it succeeds. By default 5.</summary>
    public int AttemptsMax { get; set; } = 5;

    /// <summary>The wait before the second attempt; it doubles with each further one. By default one second.</summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait between two attempts. By default one minute.</summary>
    public TimeSpan RetryBackoffMax { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Overrides the retries for some exceptions. The first rule that matches the thrown exception applies; inner exceptions are not examined. An exception
    /// that matches no rule is retried as <see cref="AttemptsMax"/> says. By default there are no rules.
    /// </summary>
    public IReadOnlyList<RetryRule> RetryRules { get; set; } = [];

    /// <summary>
    /// Where records go that the handler fails on, and those that cannot be deserialized. Their key, value and headers stay as they are;
    /// <see cref="DeadLetterHeaders"/> are added. Null for nowhere: such a record then waits, and those behind it.
    /// </summary>
    public string? DeadLetterTopic { get; set; }

    /// <summary>
    /// How many records may be dead-lettered or skipped because they cannot be deserialized, while the handler has not read a single one since the
    /// application started. Then its types are probably wrong: further ones wait until one can be read, and the health check fails. By default there is no
    /// limit, since a topic may begin with many broken records.
    /// </summary>
    public int UnreadableMax { get; set; } = int.MaxValue;

    /// <summary>
    /// A handler that has worked on one record for longer than this may be stuck: the health check names the record and is degraded. The handler goes on all
    /// the same. By default five minutes.
    /// </summary>
    public TimeSpan StuckAfter { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the application keeps its partitions without a successful heartbeat. After that it stops reading them and rejoins. The classic protocol sends this
    /// value to the coordinator. With KIP-848, set it to the brokers' <c>group.consumer.session.timeout.ms</c>. By default 45 seconds, like that config.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(45);

    /// <summary>How long others wait for a partition that they are to get, while a record of it is being worked on.</summary>
    internal TimeSpan HandoverTimeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal void Check()
    {
        if (string.IsNullOrEmpty(GroupId)) throw new ArgumentException("GroupId is empty: name the group that keeps the offsets.", nameof(GroupId));
        if (Topics.Count == 0) throw new ArgumentException("Topics is empty: name what to read.", nameof(Topics));
        ArgumentNullException.ThrowIfNull(Processing);
        Processing.Check();
        ArgumentOutOfRangeException.ThrowIfLessThan(AttemptsMax, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(UnreadableMax);
        RaftLogClientOptions.CheckPositive(RetryBackoff, nameof(RetryBackoff));
        RaftLogClientOptions.CheckPositive(RetryBackoffMax, nameof(RetryBackoffMax));
        RaftLogClientOptions.CheckPositive(StuckAfter, nameof(StuckAfter));
        if (DeadLetterTopic is { Length: 0 }) throw new ArgumentException("DeadLetterTopic is empty: name a topic, or leave it null.", nameof(DeadLetterTopic));
        if (DeadLetterTopic is not null && Topics.Contains(DeadLetterTopic))
            throw new ArgumentException($"DeadLetterTopic is {DeadLetterTopic}, which is one of Topics: a record that fails would come back for ever.", nameof(DeadLetterTopic));
        if (RetryRules is null) throw new ArgumentException("RetryRules is null. Use an empty list for no rules.", nameof(RetryRules));
        RetryRule.Check(RetryRules, hasDeadLetterTopic: DeadLetterTopic is not null);
    }
}
