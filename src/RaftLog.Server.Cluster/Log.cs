using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster;

/// <summary>Log messages about topics. Event ids 4300-4399.</summary>
internal static partial class Log
{
    [LoggerMessage(
        4300,
        LogLevel.Information,
        "Created topic {Topic} (partitions: {Partitions}, replicas: {Replicas}), requested by {Who}"
    )]
    internal static partial void TopicCreated(ILogger logger, string topic, int partitions, int replicas, string who);

    [LoggerMessage(
        4301,
        LogLevel.Information,
        "Topic {Topic} has grown from {Before} to {Partitions} partitions (replicas: {Replicas}), requested by {Who}"
    )]
    internal static partial void TopicGrown(
        ILogger logger,
        string topic,
        int before,
        int partitions,
        int replicas,
        string who
    );

    [LoggerMessage(
        4302,
        LogLevel.Information,
        "Deleted topic {Topic} (partitions: {Partitions}, replicas: {Replicas}), requested by {Who}"
    )]
    internal static partial void TopicDeleted(ILogger logger, string topic, int partitions, int replicas, string who);

    [LoggerMessage(
        4304,
        LogLevel.Warning,
        "Topic {Topic} has {Replicas} replicas, and no spare broker to host its witnesses: a partition that loses {Half} of its replicas is offline until one returns. The next broker that joins the cluster gets the witnesses"
    )]
    internal static partial void NoWitness(ILogger logger, string topic, int replicas, int half);

    [LoggerMessage(
        4305,
        LogLevel.Warning,
        "Unclean leader election: {Topic}-{Partition} has lost its majority and continues from broker {Broker}'s replica in epoch {Epoch}. Records starting at offset {End} may be lost; {Others}"
    )]
    internal static partial void GoesOnFromSurvivor(
        ILogger logger,
        string topic,
        int partition,
        int broker,
        int epoch,
        long end,
        string others
    );
}
