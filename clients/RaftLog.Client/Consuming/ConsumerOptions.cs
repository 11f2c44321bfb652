using RaftLog.Client.Consuming;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>Options for a group consumer.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ConsumerOptions<TKey, TValue>
{
    /// <summary>The consumer group. Its members share the partitions and resume at its committed offsets.</summary>
    public string GroupId { get; set; } = "";

    /// <summary>
    /// The topics to consume. A missing topic is logged as a warning, and consumed from <see cref="StartAt"/> once it
    /// is created.
    /// </summary>
    public IReadOnlyCollection<string> Topics { get; set; } = [];

    /// <summary>
    /// A regular expression for topics to read, instead of or in addition to <see cref="Topics"/>. It must match the
    /// whole name, as <c>orders-.*</c> does, and never matches internal topics. The syntax is .NET's without
    /// lookarounds and backreferences, in both group protocols.
    /// </summary>
    /// <remarks>
    /// A new topic is read starting at <see cref="StartAt"/>. With <see cref="Position.End"/>, records written before
    /// its discovery are skipped.
    /// </remarks>
    public string? TopicPattern { get; set; }

    /// <summary>
    /// How often the consumer lists all topics to find new matches of <see cref="TopicPattern"/>. Defaults to 30
    /// seconds.
    /// </summary>
    public TimeSpan TopicPatternRefreshInterval { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A manual assignment, used instead of <see cref="Topics"/>. The consumer does not join the group, but commits
    /// offsets under its id.
    /// </summary>
    /// <remarks>
    /// To keep unchanged offsets from expiring, the consumer recommits them every minute, and on a <c>CommitAsync</c>
    /// with no new offsets. Offsets that another client has changed are not overwritten by these commits.
    /// </remarks>
    public IReadOnlyCollection<TopicPartition>? Partitions { get; set; }

    /// <summary>
    /// The id for static membership (<c>group.instance.id</c>). It must be unique in the group and stable across
    /// restarts. A consumer that restarts within the session timeout keeps its partitions without a rebalance.
    /// </summary>
    public string? InstanceId { get; set; }

    /// <summary>The key deserializer; null for the default deserializer of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>The value deserializer; null for the default deserializer of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>The acknowledgment mode. Defaults to <see cref="AckMode.OnNext"/>.</summary>
    public AckMode AckMode { get; set; }

    /// <summary>
    /// The start position for partitions without a committed offset. With <see cref="Position.End"/>, a partition that
    /// is added after the group has started in its topic is read from its first record, and so is a topic that is
    /// created while the consumer runs. Defaults to <see cref="Position.Earliest"/>.
    /// </summary>
    public Position StartAt { get; set; } = Position.Earliest;

    /// <summary>
    /// True to throw an <see cref="InvalidOffsetException"/> for a partition without a committed offset, instead of
    /// starting at <see cref="StartAt"/>. A seek in <see cref="OnPartitionsAssigned"/> counts as an offset. Together
    /// with <see cref="FailOnOffsetOutOfRange"/> this is <c>auto.offset.reset=none</c>.
    /// </summary>
    public bool FailOnMissingOffset { get; set; }

    /// <summary>
    /// True to throw an <see cref="InvalidOffsetException"/> when a partition no longer has the next offset. By default
    /// the consumer logs a warning and continues at the first retained record, or at <see cref="StartAt"/> if the
    /// offset is beyond the end. If the partition has lost records that the group had read, it continues at the first
    /// lost offset.
    /// </summary>
    public bool FailOnOffsetOutOfRange { get; set; }

    /// <summary>
    /// The auto-commit interval. Offsets are also committed on revocation and on dispose. Defaults to 5 seconds.
    /// </summary>
    public TimeSpan CommitInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The maximum time until the application requests the next record (<c>max.poll.interval.ms</c>). If it is
    /// exceeded, the consumer leaves the group and rejoins on the next read. Defaults to five minutes.
    /// </summary>
    /// <remarks>
    /// The limit also applies to a partition callback, and with <c>RunAsync</c> to a handler call that has a backlog of
    /// records waiting behind it.
    /// </remarks>
    public TimeSpan ProcessingTimeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the consumer keeps its partitions without a successful heartbeat. After that it stops reading them and
    /// rejoins. The classic protocol sends this value to the coordinator. With KIP-848, set it to the brokers'
    /// <c>group.consumer.session.timeout.ms</c>. Defaults to 45 seconds, which is also the default of that broker
    /// config.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// True to keep reading through an outage of any length. A <see cref="RaftLogException"/> with
    /// <see cref="RaftLogException.IsRetriable"/> set, even from a partition callback, is then logged as a warning and
    /// retried. By default the read throws after one to two times <see cref="RaftLogClientOptions.CallTimeout"/>.
    /// </summary>
    /// <remarks>
    /// Permanent errors, such as a denied authorization, still end the reading. Calls such as <c>CommitAsync</c> keep
    /// their timeout.
    /// </remarks>
    public bool RetryIndefinitely { get; set; }

    /// <summary>
    /// Called before records of newly assigned partitions are delivered. Seek here to change the start position.
    /// </summary>
    /// <remarks>
    /// The start offsets are already resolved. A partition whose leader is slow or missing is reported in a later call.
    /// </remarks>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsAssigned { get; set; }

    /// <summary>
    /// Called before partitions are revoked, when none of their records is being processed. Like the other partition
    /// callbacks, it runs between records, never concurrently with the read loop.
    /// </summary>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsRevoked { get; set; }

    /// <summary>
    /// Called after partitions were lost, for example through a session timeout. Their offsets can no longer be
    /// committed.
    /// </summary>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsLost { get; set; }

    /// <summary>
    /// Called for a record that cannot be deserialized. If the callback returns, the record is skipped. If it throws,
    /// the read fails with that exception and the position stays at the record. If null (the default), the read throws
    /// <see cref="RecordFormatException"/>.
    /// </summary>
    /// <remarks>
    /// A failure with <see cref="RecordFormatException.IsRetriable"/> set never reaches the callback, so that a schema
    /// registry outage skips no valid records. The consumer retries it as <see cref="RetryIndefinitely"/> describes. A
    /// skipped record is redelivered if its offset was not committed.
    /// </remarks>
    public Func<RecordFormatException, CancellationToken, ValueTask>? OnDeserializationError { get; set; }

    /// <summary>The isolation level for transactional records. Defaults to <c>read_committed</c>.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>
    /// The maximum time that a broker waits for new records (<c>fetch.max.wait.ms</c>). Defaults to 500 milliseconds.
    /// </summary>
    public TimeSpan FetchWaitMax { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The maximum size of a fetch response (<c>fetch.max.bytes</c>). A larger batch is still returned, alone. Defaults
    /// to 16 MiB.
    /// </summary>
    public int FetchBytesMax { get; set; } = 16 << 20;

    /// <summary>
    /// The maximum bytes per partition in a fetch response (<c>max.partition.fetch.bytes</c>). Defaults to 1 MiB.
    /// </summary>
    public int PartitionBytesMax { get; set; } = 1 << 20;

    /// <summary>Lets tests and the hosting package override the group settings.</summary>
    internal Func<GroupSettings, GroupSettings> AlterGroup { get; set; } = static group => group;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal ConsumerSettings Check()
    {
        if (string.IsNullOrEmpty(GroupId))
            throw new ArgumentException(
                "GroupId is empty: set it to the consumer group's id. To read without a group, call CreateReader.",
                nameof(GroupId)
            );
        var pattern = string.IsNullOrEmpty(TopicPattern)
            ? null
            : new TopicPattern(TopicPattern, TopicPatternRefreshInterval);
        if ((Topics.Count > 0 || pattern is not null) == (Partitions is { Count: > 0 }))
            throw new ArgumentException(
                "Set either Topics or Partitions. A TopicPattern counts as Topics.",
                nameof(Topics)
            );
        if (
            Topics.Any(string.IsNullOrEmpty)
            || Partitions?.Any(static p => string.IsNullOrEmpty(p.Topic) || p.Partition < 0) == true
        )
            throw new ArgumentException("A topic has no name, or a partition is negative.", nameof(Topics));
        if (InstanceId is { Length: 0 })
            throw new ArgumentException("InstanceId is empty: set an id, or leave it null.", nameof(InstanceId));
        if (!Enum.IsDefined(AckMode))
            throw new ArgumentOutOfRangeException(nameof(AckMode), AckMode, "Unknown AckMode.");
        ArgumentNullException.ThrowIfNull(StartAt);
        if (StartAt.Offsets is not null)
            throw new ArgumentException(
                "StartAt applies to partitions without a committed offset and cannot list offsets. To start at specific offsets, call SeekAsync in OnPartitionsAssigned.",
                nameof(StartAt)
            );
        if (!Enum.IsDefined(Isolation))
            throw new ArgumentOutOfRangeException(nameof(Isolation), Isolation, "Unknown isolation level.");
        ArgumentOutOfRangeException.ThrowIfLessThan(FetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PartitionBytesMax, 1);
        RaftLogClientOptions.CheckPositive(FetchWaitMax, nameof(FetchWaitMax));
        RaftLogClientOptions.CheckPositive(CommitInterval, nameof(CommitInterval));
        RaftLogClientOptions.CheckPositive(ProcessingTimeMax, nameof(ProcessingTimeMax));
        RaftLogClientOptions.CheckPositive(SessionTimeout, nameof(SessionTimeout));
        RaftLogClientOptions.CheckPositive(TopicPatternRefreshInterval, nameof(TopicPatternRefreshInterval));
        var group = new GroupSettings(
            GroupId,
            [.. Topics.Distinct(StringComparer.Ordinal)],
            InstanceId,
            ProcessingTimeMax
        );
        return new ConsumerSettings
        {
            Group = AlterGroup(group with { SessionTimeout = SessionTimeout, Pattern = pattern }),
            Partitions = Partitions is { Count: > 0 } ? [.. Partitions.Distinct()] : null,
            Limits = new FetchLimits(FetchWaitMax, FetchBytesMax, PartitionBytesMax, Isolation),
            AckMode = AckMode,
            StartAt = StartAt,
            FailOnMissingOffset = FailOnMissingOffset,
            FailOnOffsetOutOfRange = FailOnOffsetOutOfRange,
            CommitInterval = CommitInterval,
            RetryIndefinitely = RetryIndefinitely,
            OnAssigned = OnPartitionsAssigned,
            OnRevoked = OnPartitionsRevoked,
            OnLost = OnPartitionsLost,
            OnDeserializationError = OnDeserializationError,
        };
    }
}
