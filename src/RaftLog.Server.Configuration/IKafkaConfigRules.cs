namespace RaftLog.Server.Configuration;

/// <summary>Validates the sections that hold Kafka configs under their Kafka names.</summary>
public interface IKafkaConfigRules
{
    /// <summary>
    /// The names allowed under <c>topicDefaults</c>: <c>retention.ms</c>, <c>num.partitions</c> and so on.
    /// </summary>
    IReadOnlyCollection<string> TopicNames { get; }

    /// <summary>
    /// The names allowed under <c>groups</c>: <c>group.initial.rebalance.delay.ms</c>, <c>offsets.retention.minutes</c>
    /// and so on.
    /// </summary>
    IReadOnlyCollection<string> GroupNames { get; }

    /// <summary>The names allowed under <c>transactions</c>: <c>transaction.max.timeout.ms</c> and so on.</summary>
    IReadOnlyCollection<string> TransactionNames { get; }

    /// <summary>
    /// Validates <paramref name="value"/> for the known config <paramref name="name"/>. Returns the error, or null if
    /// it is valid.
    /// </summary>
    string? ProblemWith(string name, string value);
}
