namespace RaftLog.Coordination.Metadata;

/// <summary>The client quota names, as in Kafka.</summary>
public static class QuotaKeys
{
    /// <summary>Bytes per second that are produced.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Bytes per second that are fetched.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>The percentage of thread time spent on requests; 100 is one fully busy thread.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>Partitions per second that are created or deleted.</summary>
    public const string ControllerMutationRate = "controller_mutation_rate";

    /// <summary>Connections per second from one address.</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";
}
