using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.Tests.Security.Authorization.AccessTable;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>
/// The rows of <see cref="AccessTable"/> for share groups. Later rows use the groups that earlier rows create.
/// </summary>
internal static class ShareGroupAccess
{
    private const string Joined = "mailers";
    private const string Stopped = "stopped-mailers";

    internal static IEnumerable<AccessCase> Cases() =>
        [
            new(
                "join a share group",
                ApiKey.ShareGroupHeartbeat,
                1,
                _ => new ShareGroupHeartbeatRequest
                {
                    GroupId = Joined,
                    MemberId = "m",
                    SubscribedTopicNames = [Topic],
                },
                "assigned",
                OnGroup(Read, Joined),
                OnTopic(Describe)
            )
            {
                Sees = static response =>
                    response is ShareGroupHeartbeatResponse { Assignment.TopicPartitions.Count: > 0 }
                        ? "assigned"
                        : ResponseInspector.ErrorsIn(response),
            },
            new(
                "describe a share group",
                ApiKey.ShareGroupDescribe,
                1,
                _ => new ShareGroupDescribeRequest { GroupIds = [Joined] },
                "",
                OnGroup(Describe, Joined),
                OnTopic(Describe)
            ),
            new("acquire records", ApiKey.ShareFetch, 2, OpenSession, "", OnGroup(Read, Joined), OnTopic(Read)),
            new(
                "acknowledge records",
                ApiKey.ShareAcknowledge,
                2,
                Acknowledge,
                nameof(ErrorCode.InvalidRecordState),
                OnGroup(Read, Joined),
                OnTopic(Read)
            )
            {
                Prepare = static (client, ids) => client.RoundTripAsync(ApiKey.ShareFetch, OpenSession(ids), 2),
            },
            new(
                "reset share offsets",
                ApiKey.AlterShareGroupOffsets,
                0,
                _ => new AlterShareGroupOffsetsRequest
                {
                    GroupId = Stopped,
                    Topics = [new() { TopicName = Topic, Partitions = [new()] }],
                },
                "",
                OnGroup(Read, Stopped),
                OnTopic(Read)
            ),
            new(
                "describe share offsets",
                ApiKey.DescribeShareGroupOffsets,
                1,
                _ => new DescribeShareGroupOffsetsRequest
                {
                    Groups = [new() { GroupId = Stopped, Topics = [new() { TopicName = Topic, Partitions = [0] }] }],
                },
                "",
                OnGroup(Describe, Stopped),
                OnTopic(Describe)
            ),
            new(
                "delete share offsets",
                ApiKey.DeleteShareGroupOffsets,
                0,
                _ => new DeleteShareGroupOffsetsRequest { GroupId = Stopped, Topics = [new() { TopicName = Topic }] },
                "",
                OnGroup(Delete, Stopped),
                OnTopic(Read)
            ),
        ];

    private static ShareFetchRequest OpenSession(Func<string, Guid> ids) =>
        new()
        {
            GroupId = Joined,
            MemberId = "m",
            MaxRecords = 1,
            BatchSize = 1,
            Topics = [new() { TopicId = ids(Topic), Partitions = [new()] }],
        };

    private static ShareAcknowledgeRequest Acknowledge(Func<string, Guid> ids)
    {
        var batch = new ShareAcknowledgeRequest.AcknowledgementBatch
        {
            FirstOffset = 999,
            LastOffset = 999,
            AcknowledgeTypes = [1],
        };
        return new()
        {
            GroupId = Joined,
            MemberId = "m",
            ShareSessionEpoch = 1,
            Topics = [new() { TopicId = ids(Topic), Partitions = [new() { AcknowledgementBatches = [batch] }] }],
        };
    }
}
