namespace RaftLog.Client;

/// <summary>The source of a config value, listed from highest to lowest precedence.</summary>
public enum ConfigSource
{
    /// <summary>The broker reported no source, or a source unknown to this client.</summary>
    Unknown = 0,

    /// <summary>A topic-level override.</summary>
    Topic = 1,

    /// <summary>A dynamic config of the responding broker.</summary>
    Broker = 2,

    /// <summary>A dynamic default for all brokers.</summary>
    Cluster = 3,

    /// <summary>The broker's static startup configuration.</summary>
    BrokerFile = 4,

    /// <summary>The built-in default.</summary>
    Default = 5,

    /// <summary>Set on the group.</summary>
    Group = 8,
}
