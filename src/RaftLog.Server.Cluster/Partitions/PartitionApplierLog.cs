using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>Log events for opening and removing local replicas.</summary>
internal static partial class PartitionApplierLog
{
    [LoggerMessage(
        4000,
        LogLevel.Error,
        "Failed to apply a metadata change (open, update or delete) to the replica of {Topic}-{Partition}. Other partitions are unaffected; the broker will retry at its next start"
    )]
    internal static partial void PartitionNotApplied(ILogger logger, string topic, int partition, Exception exception);

    [LoggerMessage(
        4019,
        LogLevel.Information,
        "{Topic}-{Partition} was reassigned to other brokers; moving the local replica to the trash"
    )]
    internal static partial void ReplicaMovedAway(ILogger logger, string topic, int partition);

    [LoggerMessage(
        4026,
        LogLevel.Warning,
        "Keeping the replica of {Topic}-{Partition}: the metadata shows it as reassigned, but a newer Raft configuration in the partition's log includes this broker"
    )]
    internal static partial void ReplicaKept(ILogger logger, string topic, int partition);

    [LoggerMessage(
        4030,
        LogLevel.Error,
        "The files of {Topic}-{Partition} cannot be opened, so this broker does not serve it. Fix the error below; no restart is needed. The broker will retry in {Seconds} s"
    )]
    internal static partial void PartitionNotOpened(
        ILogger logger,
        string topic,
        int partition,
        double seconds,
        Exception exception
    );

    [LoggerMessage(4031, LogLevel.Information, "{Topic}-{Partition} was opened on retry and is online")]
    internal static partial void PartitionOpenedAtLast(ILogger logger, string topic, int partition);
}
