namespace RaftLog.Configs;

/// <summary>The source of a config value, numbered as in DescribeConfigs.</summary>
public enum ConfigSource : sbyte
{
    /// <summary>Not known.</summary>
    Unknown = 0,

    /// <summary>Set on the topic, even if the value equals the default.</summary>
    TopicOverride = 1,

    /// <summary>Set dynamically for this broker.</summary>
    DynamicBroker = 2,

    /// <summary>Set dynamically for all brokers of the cluster.</summary>
    DynamicDefaultBroker = 3,

    /// <summary>Set in the broker's own configuration (broker.yaml, environment, command line).</summary>
    StaticBroker = 4,

    /// <summary>The default of this release.</summary>
    Default = 5,

    /// <summary>Set on the group.</summary>
    GroupOverride = 8,
}
