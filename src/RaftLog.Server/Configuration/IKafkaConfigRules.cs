namespace RaftLog.Server.Configuration;

/// <summary>What is known about Kafka's configs; judges the sections that hold them under Kafka's own names.</summary>
public interface IKafkaConfigRules
{
    /// <summary>Every name that may stand under <c>topicDefaults</c>: <c>retention.ms</c>, <c>num.partitions</c> and so on.</summary>
    IReadOnlyCollection<string> TopicNames { get; }

    /// <summary>Every name that may stand under <c>groups</c>: <c>group.initial.rebalance.delay.ms</c>, <c>offsets.retention.minutes</c> and so on.</summary>
    IReadOnlyCollection<string> GroupNames { get; }

    /// <summary>Every name that may stand under <c>transactions</c>: <c>transaction.max.timeout.ms</c> and so on.</summary>
    IReadOnlyCollection<string> TransactionNames => [];

    /// <summary>What is wrong with <paramref name="value"/> for the known name <paramref name="name"/>; null when it is fine.</summary>
    string? ProblemWith(string name, string value);
}
