namespace RaftLog.Configs;

/// <summary>The type of a config resource, numbered as on the wire. Unknown numbers are passed through.</summary>
public enum ConfigResourceType : sbyte
{
    /// <summary>Not known.</summary>
    Unknown = 0,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A broker, named by node id. The empty name means the cluster-wide default.</summary>
    Broker = 4,

    /// <summary>The log levels of a broker.</summary>
    BrokerLogger = 8,

    /// <summary>A client metrics subscription.</summary>
    ClientMetrics = 16,

    /// <summary>A consumer group.</summary>
    Group = 32,
}

/// <summary>The type and name of a resource that has configs.</summary>
public readonly record struct ConfigResource(ConfigResourceType Type, string Name)
{
    /// <summary>A topic's configs.</summary>
    public static ConfigResource Topic(string name) => new(ConfigResourceType.Topic, name);

    /// <summary>The cluster-wide default broker configs.</summary>
    public static readonly ConfigResource DefaultBroker = new(ConfigResourceType.Broker, "");
}
