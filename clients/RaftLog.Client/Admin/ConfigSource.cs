namespace RaftLog.Client;

/// <summary>Where a config has its value from. Of those that set it, the first one counts.</summary>
public enum ConfigSource
{
    /// <summary>The broker does not say, or names a source that this client does not know.</summary>
    Unknown = 0,

    /// <summary>It was set for the topic.</summary>
    Topic = 1,

    /// <summary>It was set for the broker that answered, while it ran.</summary>
    Broker = 2,

    /// <summary>It was set for all brokers, while they ran.</summary>
    Cluster = 3,

    /// <summary>The broker was started with it.</summary>
    BrokerFile = 4,

    /// <summary>Nobody has set it.</summary>
    Default = 5,
}
