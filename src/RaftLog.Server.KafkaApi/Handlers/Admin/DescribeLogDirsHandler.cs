using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeLogDirs (key 35), versions 1-5.</summary>
/// <remarks>
/// One directory per broker. v2 is flexible; v3 adds the top-level error; v4 adds total and usable bytes; v5 adds
/// cordoning. Divergences from Kafka: the directory is never cordoned.
/// </remarks>
internal sealed class DescribeLogDirsHandler(IAuthorizer authorizer, ILogDirectories logDirectories)
    : SyncRequestHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    protected override DescribeLogDirsResponse Process(RequestContext context, DescribeLogDirsRequest request)
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Describe))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var (totalBytes, usableBytes) = logDirectories.Space;
        var directory = new DescribeLogDirsResponse.DescribeLogDirsResult
        {
            LogDir = logDirectories.Path,
            TotalBytes = totalBytes,
            UsableBytes = usableBytes,
        };
        var wanted = request
            .Topics?.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Topic, partition)))
            .ToHashSet();
        var replicas = logDirectories
            .Partitions.Where(replica =>
                wanted is null || wanted.Contains((replica.Name.Topic, replica.Name.Partition))
            )
            .OrderBy(static replica => replica.Name.Topic, StringComparer.Ordinal)
            .ThenBy(static replica => replica.Name.Partition);
        foreach (var replica in replicas)
        {
            if (directory.Topics.Count == 0 || directory.Topics[^1].Name != replica.Name.Topic)
                directory.Topics.Add(new DescribeLogDirsResponse.DescribeLogDirsTopic { Name = replica.Name.Topic });
            directory.Topics[^1].Partitions.Add(RowOf(replica));
        }

        return new DescribeLogDirsResponse { Results = [directory] };
    }

    protected override DescribeLogDirsResponse BuildErrorResponse(
        RequestContext context,
        DescribeLogDirsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new DescribeLogDirsResponse { ErrorCode = context.Version >= 3 ? error : ErrorCode.None };
    }

    private static DescribeLogDirsResponse.DescribeLogDirsPartition RowOf(Partition replica)
    {
        var status = replica.Status;
        return new DescribeLogDirsResponse.DescribeLogDirsPartition
        {
            PartitionIndex = replica.Name.Partition,
            PartitionSize = replica.SizeInBytes,
            OffsetLag = status.IsLeader ? 0 : Math.Max(status.HighWatermark - status.LogEndOffset, 0),
        };
    }
}
