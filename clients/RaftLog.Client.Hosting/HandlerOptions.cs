using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting;

/// <summary>Options for a handler's subscription and error handling.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record HandlerOptions<TKey, TValue>
{
    /// <summary>The consumer group. Application instances in the same group share the partitions.</summary>
    public string GroupId { get; set; } = "";

    /// <summary>The topics to consume. A topic that does not exist yet is consumed once it is created.</summary>
    public IReadOnlyCollection<string> Topics { get; set; } = [];

    /// <inheritdoc cref="ConsumerOptions{TKey,TValue}.TopicPattern"/>
    public string? TopicPattern { get; set; }

    /// <inheritdoc cref="ConsumerOptions{TKey,TValue}.TopicPatternRefreshInterval"/>
    public TimeSpan TopicPatternRefreshInterval { get; set; } = TimeSpan.FromSeconds(30);

    /// <inheritdoc cref="ConsumerOptions{TKey,TValue}.InstanceId"/>
    public string? InstanceId { get; set; }

    /// <inheritdoc cref="ConsumerOptions{TKey,TValue}.OnPartitionsAssigned"/>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsAssigned { get; set; }

    /// <summary>Called before partitions are revoked, when none of their records is being processed.</summary>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsRevoked { get; set; }

    /// <inheritdoc cref="ConsumerOptions{TKey,TValue}.OnPartitionsLost"/>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsLost { get; set; }

    /// <summary>
    /// The start position for partitions without a committed offset. Defaults to <see cref="Position.Earliest"/>.
    /// </summary>
    public Position StartAt { get; set; } = Position.Earliest;

    /// <summary>The isolation level for transactional records. Defaults to <c>read_committed</c>.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>The key deserializer; null for the default deserializer of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>The value deserializer; null for the default deserializer of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>
    /// Concurrency and ordering. A record that is being retried blocks the records ordered after it. Does not apply to
    /// batch handlers.
    /// </summary>
    public ProcessingOptions Processing { get; set; } = new();

    /// <summary>
    /// The maximum number of attempts before a record goes to <see cref="DeadLetterTopic"/>. Without that topic, the
    /// record is retried until it succeeds. Defaults to 5.
    /// </summary>
    public int AttemptsMax { get; set; } = 5;

    /// <summary>The delay before the first retry. Doubles with each further retry. Defaults to one second.</summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum delay between attempts. Defaults to one minute.</summary>
    public TimeSpan RetryBackoffMax { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Overrides the retries for specific exceptions. The first rule that matches the thrown exception applies; inner
    /// exceptions are not examined. If no rule matches, <see cref="AttemptsMax"/> applies. Empty by default.
    /// </summary>
    public IReadOnlyList<RetryRule> RetryRules { get; set; } = [];

    /// <summary>
    /// The topics that a record passes through, in order, before it goes to <see cref="DeadLetterTopic"/>. The record
    /// gets <see cref="AttemptsMax"/> attempts in each. Later records do not wait for it, so the records of a key may
    /// be processed out of order. Empty by default.
    /// </summary>
    public IReadOnlyList<RetryTopic> RetryTopics { get; set; } = [];

    /// <summary>
    /// The topic for records that fail in the handler or are malformed. Their key, value and headers are
    /// preserved, and <see cref="DeadLetterHeaders"/> are added. If null, a failing record blocks the records ordered
    /// after it.
    /// </summary>
    public string? DeadLetterTopic { get; set; }

    /// <summary>
    /// The maximum number of records to dead-letter or skip because of deserialization errors. The limit applies from
    /// startup until the first record is deserialized successfully. If the limit is exceeded, the handler's key or
    /// value type is probably wrong. The health check then fails, and further malformed records wait until some record
    /// is deserialized successfully. Unlimited by default, because a topic may begin with many malformed records.
    /// </summary>
    public int UnreadableMax { get; set; } = int.MaxValue;

    /// <summary>
    /// The time after which the health check reports Degraded for a running record or partition callback, or for a
    /// backlog that does not move. The handler is not interrupted. Defaults to five minutes.
    /// </summary>
    public TimeSpan StuckAfter { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the application keeps its partitions without a successful heartbeat. After that it stops reading them
    /// and rejoins. The classic protocol sends this value to the coordinator. With KIP-848, set it to the brokers'
    /// <c>group.consumer.session.timeout.ms</c>. Defaults to 45 seconds, which is also the default of that broker
    /// config.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(45);

    /// <summary>The maximum time that a record in progress can delay handing its partition to another member.</summary>
    internal TimeSpan HandoverTimeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        if (string.IsNullOrEmpty(GroupId))
            throw new ArgumentException("GroupId is empty: set it to the consumer group's id.", nameof(GroupId));
        if (Topics.Count == 0 && string.IsNullOrEmpty(TopicPattern))
            throw new ArgumentException("Topics is empty: list the topics to consume.", nameof(Topics));
        ArgumentNullException.ThrowIfNull(Processing);
        Processing.Check();
        ArgumentOutOfRangeException.ThrowIfLessThan(AttemptsMax, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(UnreadableMax);
        RaftLogClientOptions.CheckPositive(RetryBackoff, nameof(RetryBackoff));
        RaftLogClientOptions.CheckPositive(RetryBackoffMax, nameof(RetryBackoffMax));
        RaftLogClientOptions.CheckPositive(StuckAfter, nameof(StuckAfter));
        if (DeadLetterTopic is { Length: 0 })
            throw new ArgumentException(
                "DeadLetterTopic is empty: name a topic, or leave it null.",
                nameof(DeadLetterTopic)
            );
        CheckFailureTopics();
        if (RetryRules is null)
            throw new ArgumentException("RetryRules is null. Use an empty list for no rules.", nameof(RetryRules));
        RetryRule.Check(RetryRules, hasDeadLetterTopic: DeadLetterTopic is not null);
    }

    internal TopicPattern? ParsePattern() =>
        string.IsNullOrEmpty(TopicPattern) ? null : new TopicPattern(TopicPattern, TopicPatternRefreshInterval);

    private void CheckFailureTopics()
    {
        ArgumentNullException.ThrowIfNull(RetryTopics);
        var pattern = ParsePattern();
        HashSet<string> earlier = [];
        for (var i = 0; i < RetryTopics.Count; i++)
        {
            if (RetryTopics[i] is not { Topic.Length: > 0 } retry)
                throw new ArgumentException($"RetryTopics[{i}] has no topic. Name one.");
            RaftLogClientOptions.CheckPositive(retry.Delay, $"RetryTopics[{i}].Delay");
            CheckNotConsumed($"RetryTopics[{i}]", retry.Topic);
        }

        if (DeadLetterTopic is not null)
            CheckNotConsumed(nameof(DeadLetterTopic), DeadLetterTopic);

        void CheckNotConsumed(string option, string topic)
        {
            var conflict =
                Topics.Contains(topic) ? "is one of Topics"
                : pattern?.IsMatch(topic) == true ? "matches TopicPattern"
                : !earlier.Add(topic) ? "is already a retry topic"
                : null;
            if (conflict is not null)
                throw new ArgumentException(
                    $"{option} is {topic}, which {conflict}: a failing record would be redelivered forever."
                );
        }
    }
}
