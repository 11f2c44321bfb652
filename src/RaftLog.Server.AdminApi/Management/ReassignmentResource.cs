using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Sampling;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Lists, starts and cancels partition reassignments.</summary>
internal static class ReassignmentResource
{
    private const string Path = "topics/{topic}/partitions/{partition}/reassignment";

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "reassignments",
                "listReassignments",
                "Lists partition reassignments with their progress",
                json.PageOngoingReassignment,
                ListAsync,
                Paging.Search,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post(
                Path,
                "reassignPartition",
                "Starts a partition reassignment",
                json.NewReassignment,
                json.ChangeReceipt,
                StartAsync
            ),
            ApiRoute.Delete(Path, "cancelReassignment", "Cancels a partition reassignment", CancelAsync),
        ];

    private static async Task<Page<OngoingReassignment>> ListAsync(ApiRequest request)
    {
        var search = request.Text(Paging.Search);
        var ongoing = request
            .Image.TopicsByName.Values.SelectMany(
                static topic => topic.Partitions,
                static (topic, partition) => (Topic: topic, Partition: partition)
            )
            .Where(each =>
                each.Partition.IsReassigning
                && Paging.MatchesSearch(search, each.Topic.Name)
                && request.Caller.CanDescribeTopic(each.Topic.Name)
            );

        // User topics sort before internal topics, and partitions sort numerically.
        var page = MetadataLists.PageOf(request, ongoing, static each =>
            $"{(each.Topic.IsInternal ? 1 : 0)}{each.Topic.Name} {each.Partition.Index:D10}"
        );
        if (page.Items.Count == 0)
            return new([], page.Total, null, page.Missing);
        var (reports, missing) = await request.GatherAsync(
            new BrokerReportRequest(Topics: [.. page.Items.Select(static each => each.Topic.Id).Distinct()])
        );
        var replicas = reports
            .SelectMany(static report => report.Replicas ?? [], static (report, stats) => (report.Broker, Stats: stats))
            .Where(static each => each.Stats.Trouble != ReplicaCondition.Failed)
            .ToLookup(static each => (each.Stats.Topic, each.Stats.Partition, each.Broker), static each => each.Stats);
        var items = page.Items.Select(each =>
            Describe(request, each.Topic, each.Partition, broker =>
                replicas[(each.Topic.Id, each.Partition.Index, broker.Value)].FirstOrDefault()
            )
        );
        return new([.. items], page.Total, page.NextPageToken, [.. page.Missing, .. missing]);
    }

    private static Task<ChangeReceipt> StartAsync(ApiRequest request, NewReassignment target) =>
        AlterAsync(request, target, "The partition cannot be reassigned");

    private static Task<ChangeReceipt> CancelAsync(ApiRequest request) =>
        AlterAsync(request, target: null, "The reassignment cannot be cancelled");

    private static OngoingReassignment Describe(
        ApiRequest request,
        TopicImage topic,
        PartitionImage partition,
        Func<NodeId, ReplicaStats?> statsOf
    )
    {
        var leader = statsOf(Leaders.Of(request, topic.GroupOf(partition.Index)));
        return new OngoingReassignment(
            topic.Name,
            partition.Index,
            [.. partition.Assignment.Copies().Select(static replica => replica.Node.Value)],
            [.. partition.Target.Copies().Select(static replica => replica.Node.Value)],
            leader?.Bytes,
            // Compare identities, not broker ids: a broker that has lost its disk is added again under the same id.
            [.. partition.Target.Copies().Except(partition.Assignment).Select(replica => ProgressOf(replica.Node))],
            [.. partition.Removing.Select(static broker => broker.Value)]
        );

        AddingReplica ProgressOf(NodeId broker) =>
            new(broker.Value, statsOf(broker)?.Bytes, NullableMath.Lag(statsOf(broker)?.End, leader?.End));
    }

    private static async Task<ChangeReceipt> AlterAsync(ApiRequest request, NewReassignment? target, string failure)
    {
        request.Caller.RequireOnCluster(ApiKey.AlterPartitionReassignments, AclOperation.Alter);
        var topic = request.ExistingTopic(request.Name);
        var partition = ApiRequest.PartitionOf(topic, request.Partition);
        var change = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
            AllowReplicationFactorChange = target?.AllowReplicationFactorChange ?? true,
            Topics =
            [
                new()
                {
                    Name = topic.Name,
                    Partitions = [new() { PartitionIndex = partition, Replicas = target?.Replicas.ToList() }],
                },
            ],
        };
        var response = await ManagementSteps.SendToControllerAsync<AlterPartitionReassignmentsResponse>(
            request,
            change,
            version: 1,
            $"partition {topic.Name}-{partition}"
        );
        var (error, message) = response.Responses is [{ Partitions: [var row] }]
            ? (row.ErrorCode, row.ErrorMessage)
            : (response.ErrorCode, response.ErrorMessage);
        if (error == ErrorCode.InvalidReplicationFactor)
            message += ". Keep the number of replicas, or allow a replication factor change.";
        return ManagementSteps.ReceiptOf(error, failure, message);
    }
}
