using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AlterReplicaLogDirs (key 34), versions 1-2.</summary>
/// <remarks>
/// A broker has one log directory, so replicas never change directory. kafka-reassign-partitions sends this request
/// when it executes the rollback plan that it printed, and retries until the replica exists. v2 is flexible.
/// Divergences from Kafka: none for a single directory.
/// </remarks>
internal sealed class AlterReplicaLogDirsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    ILogDirectories logDirectories
) : SyncRequestHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>
{
    protected override AlterReplicaLogDirsResponse Process(
        RequestContext context,
        AlterReplicaLogDirsRequest request
    ) =>
        authorizer.AllowsCluster(context, AclOperation.Alter)
            ? Build(context, request, ErrorOf)
            : BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);

    protected override AlterReplicaLogDirsResponse BuildErrorResponse(
        RequestContext context,
        AlterReplicaLogDirsRequest request,
        ErrorCode error
    ) => Build(context, request, (_, _, _) => error);

    private static AlterReplicaLogDirsResponse Build(
        RequestContext context,
        AlterReplicaLogDirsRequest request,
        Func<string, string, int, ErrorCode> errorOf
    )
    {
        var response = new AlterReplicaLogDirsResponse();
        foreach (var directory in request.Dirs)
        {
            foreach (var topic in directory.Topics)
            {
                var rows = new AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult { TopicName = topic.Name };
                foreach (var partition in topic.Partitions)
                {
                    var error = errorOf(directory.Path, topic.Name, partition);
                    if (error != ErrorCode.None)
                        context.RecordError(error);
                    rows.Partitions.Add(new() { PartitionIndex = partition, ErrorCode = error });
                }

                response.Results.Add(rows);
            }
        }

        return response;
    }

    private ErrorCode ErrorOf(string directory, string topicName, int partition)
    {
        if (directory != logDirectories.Path)
            return ErrorCode.LogDirNotFound;
        return
            cluster.Image.TryGetTopic(topicName, out var topic)
            && (uint)partition < (uint)topic.Partitions.Length
            && partitions.TryGet(topic.GroupOf(partition), out _)
            ? ErrorCode.None
            : ErrorCode.ReplicaNotAvailable;
    }
}
