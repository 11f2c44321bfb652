using RaftLog.Client.Consuming;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>How a consumer reads as part of its group.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ConsumerOptions<TKey, TValue>
{
    /// <summary>The group. Its consumers share the partitions, and its offsets say where it goes on.</summary>
    public string GroupId { get; set; } = "";

    /// <summary>The topics to read. One that does not exist yet is read when it does, from <see cref="StartAt"/> on; the log warns of it.</summary>
    public IReadOnlyCollection<string> Topics { get; set; } = [];

    /// <summary>
    /// A regular expression for topics to read, instead of or in addition to <see cref="Topics"/>. It must match the whole name, as <c>orders-.*</c> does, and
    /// never matches internal topics. The syntax is .NET's without lookarounds and backreferences, in both group protocols.
    /// </summary>
    /// <remarks>A new topic is read from <see cref="StartAt"/> on: with <see cref="Position.End"/>, records written before it is noticed are skipped.</remarks>
    public string? TopicPattern { get; set; }

    /// <summary>How often the consumer lists all topics to find new matches of <see cref="TopicPattern"/>. By default 30 seconds.</summary>
    public TimeSpan TopicPatternRefreshInterval { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Instead of <see cref="Topics"/>: exactly these partitions, which the consumer then shares with nobody. Offsets are the group's.</summary>
    /// <remarks>
    /// Unchanged offsets are committed again every minute, and by a <c>CommitAsync</c> with nothing new, so that they do not expire. That skips offsets that
    /// another client has changed.
    /// </remarks>
    public IReadOnlyCollection<TopicPartition>? Partitions { get; set; }

    /// <summary>
    /// A name that this consumer keeps over restarts, and that no other of its group has. Its partitions then wait for it for as long as its session lasts,
    /// instead of going to others and back.
    /// </summary>
    public string? InstanceId { get; set; }

    /// <summary>Reads the keys; null for the default format of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>Reads the values; null for the default format of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>What proves that the program is done with a record. By default <see cref="AckMode.OnNext"/>.</summary>
    public AckMode AckMode { get; set; }

    /// <summary>
    /// Where to start in partitions of which the group has no offset yet. Those that are added later are among them: with <see cref="Position.End"/>, what is
    /// written to them before the consumer has noticed them is left out. By default <see cref="Position.Earliest"/>.
    /// </summary>
    public Position StartAt { get; set; } = Position.Earliest;

    /// <summary>
    /// True to throw an <see cref="InvalidOffsetException"/> for a partition without a committed offset, instead of starting at <see cref="StartAt"/>. A seek
    /// in <see cref="OnPartitionsAssigned"/> counts as an offset. Together with <see cref="FailOnOffsetOutOfRange"/> this is <c>auto.offset.reset=none</c>.
    /// </summary>
    public bool FailOnMissingOffset { get; set; }

    /// <summary>
    /// True to throw an <see cref="InvalidOffsetException"/> when a partition no longer has the next offset. By default the consumer logs a warning and
    /// continues at the first retained record, or at <see cref="StartAt"/> if the offset is beyond the end.
    /// </summary>
    public bool FailOnOffsetOutOfRange { get; set; }

    /// <summary>How often offsets are committed. They are also committed before a partition is given up, and on dispose. By default 5 seconds.</summary>
    public TimeSpan CommitInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long the program may take until it asks for the next record. After that its partitions go to others, and the consumer joins again when it is
    /// asked. By default five minutes.
    /// </summary>
    /// <remarks>With <c>RunAsync</c> it limits a handler that blocks a backlog of records.</remarks>
    public TimeSpan ProcessingTimeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the consumer keeps its partitions without a successful heartbeat. After that it stops reading them and rejoins. The classic protocol sends this
    /// value to the coordinator. With KIP-848, set it to the brokers' <c>group.consumer.session.timeout.ms</c>. By default 45 seconds, like that config.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// True to keep reading through an outage of any length: a <see cref="RaftLogException"/> that <see cref="RaftLogException.IsRetriable"/>, also from a
    /// partition callback, is logged as a warning and retried. By default it ends the reading after <see cref="RaftLogClientOptions.CallTimeout"/> or
    /// twice that.
    /// </summary>
    /// <remarks>Permanent errors, such as a denied authorization, still end the reading. Calls such as <c>CommitAsync</c> keep their timeout.</remarks>
    public bool RetryIndefinitely { get; set; }

    /// <summary>Called before records of new partitions come: the place to start somewhere else.</summary>
    /// <remarks>Their start offsets are known by then. A partition whose leader is slow or missing comes in a later call.</remarks>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsAssigned { get; set; }

    /// <summary>
    /// Called before partitions go to others, when no record of them is in the program's hands. Like the other two it runs between two records, never beside
    /// the loop that reads.
    /// </summary>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsRevoked { get; set; }

    /// <summary>Called after partitions went to others because the group did not hear from this consumer. Nothing can be committed any more.</summary>
    public Func<PartitionsChange, CancellationToken, ValueTask>? OnPartitionsLost { get; set; }

    /// <summary>
    /// Called for a record that cannot be deserialized. If the callback returns, the record is skipped; if it throws, the reading ends with that exception
    /// and stays at the record. By default null: the reading ends with the <see cref="RecordFormatException"/>.
    /// </summary>
    /// <remarks>
    /// A failure that <see cref="RecordFormatException.IsRetriable"/> is always thrown, so that an outage of a schema registry skips no valid records. Like
    /// any record, a skipped one comes again if its offset was not committed.
    /// </remarks>
    public Func<RecordFormatException, CancellationToken, ValueTask>? OnDeserializationError { get; set; }

    /// <summary>Which records of transactions are read. By default those that are committed.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>How long a broker waits for new records before it answers without any. By default 500 milliseconds.</summary>
    public TimeSpan FetchWaitMax { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Bytes of one answer. A batch that is larger comes all the same, alone. By default 16 MiB.</summary>
    public int FetchBytesMax { get; set; } = 16 << 20;

    /// <summary>Bytes of one partition in an answer. By default 1 MiB.</summary>
    public int PartitionBytesMax { get; set; } = 1 << 20;

    /// <summary>Has a test speak to the group in another way.</summary>
    internal Func<GroupSettings, GroupSettings> AlterGroup { get; set; } = static group => group;

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal ConsumerSettings Check()
    {
        if (string.IsNullOrEmpty(GroupId)) throw new ArgumentException("Name the group: it shares the partitions and keeps the offsets. To read without one, call CreateReader.", nameof(GroupId));
        var pattern = string.IsNullOrEmpty(TopicPattern) ? null : new TopicPattern(TopicPattern, TopicPatternRefreshInterval);
        if ((Topics.Count > 0 || pattern is not null) == (Partitions is { Count: > 0 }))
            throw new ArgumentException("Name either Topics or Partitions. A TopicPattern counts as Topics.", nameof(Topics));
        if (Topics.Any(string.IsNullOrEmpty) || Partitions?.Any(static p => string.IsNullOrEmpty(p.Topic) || p.Partition < 0) == true)
            throw new ArgumentException("A topic has no name, or a partition is negative.", nameof(Topics));
        if (InstanceId is { Length: 0 }) throw new ArgumentException("An InstanceId is null or has characters.", nameof(InstanceId));
        if (!Enum.IsDefined(AckMode)) throw new ArgumentOutOfRangeException(nameof(AckMode), AckMode, "There is no such mode.");
        ArgumentNullException.ThrowIfNull(StartAt);
        if (StartAt.Offsets is not null) throw new ArgumentException("StartAt is for partitions that nothing is known of. To start at offsets, call SeekAsync in OnPartitionsAssigned.", nameof(StartAt));
        if (!Enum.IsDefined(Isolation)) throw new ArgumentOutOfRangeException(nameof(Isolation), Isolation, "There is no such isolation.");
        ArgumentOutOfRangeException.ThrowIfLessThan(FetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PartitionBytesMax, 1);
        RaftLogClientOptions.CheckPositive(FetchWaitMax, nameof(FetchWaitMax));
        RaftLogClientOptions.CheckPositive(CommitInterval, nameof(CommitInterval));
        RaftLogClientOptions.CheckPositive(ProcessingTimeMax, nameof(ProcessingTimeMax));
        RaftLogClientOptions.CheckPositive(SessionTimeout, nameof(SessionTimeout));
        RaftLogClientOptions.CheckPositive(TopicPatternRefreshInterval, nameof(TopicPatternRefreshInterval));
        var group = new GroupSettings(GroupId, [.. Topics.Distinct(StringComparer.Ordinal)], InstanceId, ProcessingTimeMax);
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
