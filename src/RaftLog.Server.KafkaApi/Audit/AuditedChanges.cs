using System.Globalization;
using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>
/// Summarizes a request's cluster changes and their outcomes for the audit log. Omits values that could be secret:
/// configs appear by name only, and credentials by mechanism only.
/// </summary>
internal static class AuditedChanges
{
    /// <summary>The maximum length of a change's description.</summary>
    internal const int TextCharsMax = 500;

    internal static bool IsAudited(IWireMessage request) =>
        request switch
        {
            CreateTopicsRequest r => !r.ValidateOnly,
            CreatePartitionsRequest r => !r.ValidateOnly,
            AlterConfigsRequest r => !r.ValidateOnly,
            IncrementalAlterConfigsRequest r => !r.ValidateOnly,
            AlterClientQuotasRequest r => !r.ValidateOnly,
            UpdateFeaturesRequest r => !r.ValidateOnly,
            // A negative generation means that the client is not a group member, as in an offset reset.
            OffsetCommitRequest r => r.GenerationIdOrMemberEpoch < 0,
            DeleteTopicsRequest
            or DeleteRecordsRequest
            or AlterPartitionReassignmentsRequest
            or ElectLeadersRequest
            or AlterReplicaLogDirsRequest => true,
            AlterUserScramCredentialsRequest or CreateAclsRequest or DeleteAclsRequest or WriteTxnMarkersRequest =>
                true,
            DeleteGroupsRequest
            or OffsetDeleteRequest
            or AlterShareGroupOffsetsRequest
            or DeleteShareGroupOffsetsRequest
            or UnregisterBrokerRequest
            or AddRaftVoterRequest
            or RemoveRaftVoterRequest => true,
            _ => false,
        };

    /// <summary>Lazily enumerates the requested changes with their error codes.</summary>
    internal static IEnumerable<Row> Of(IWireMessage request, IWireMessage response) =>
        OfPartitions(request, response) ?? OfCluster(request, response) ?? OfGroups(request, response) ?? [];

    private static IEnumerable<Row>? OfPartitions(IWireMessage request, IWireMessage response) =>
        (request, response) switch
        {
            (CreateTopicsRequest r, CreateTopicsResponse a) => Created(r, a),
            (_, DeleteTopicsResponse a) => a.Responses.Select(static t => new Row(
                Topic(t.Name ?? t.TopicId.ToString()),
                "",
                t.ErrorCode
            )),
            (CreatePartitionsRequest r, CreatePartitionsResponse a) => PartitionsCreated(r, a),
            (DeleteRecordsRequest r, DeleteRecordsResponse a) => RecordsDeleted(r, a),
            (AlterPartitionReassignmentsRequest r, AlterPartitionReassignmentsResponse a)
                when a.ErrorCode == ErrorCode.None => Reassigned(r, a),
            (_, AlterPartitionReassignmentsResponse a) => [new Row("", "", a.ErrorCode)],
            (ElectLeadersRequest r, ElectLeadersResponse a) when a.ErrorCode == ErrorCode.None =>
                a.ReplicaElectionResults.SelectMany(t =>
                    t.PartitionResult.Select(p => new Row(
                        Partition(t.Topic, p.PartitionId),
                        r.ElectionType == 0 ? "preferred" : "unclean",
                        p.ErrorCode
                    ))
                ),
            (_, ElectLeadersResponse a) => [new Row("", "", a.ErrorCode)],
            (_, AlterReplicaLogDirsResponse a) => a.Results.Select(static t => new Row(
                Topic(t.TopicName),
                "",
                FirstOf(t.Partitions.Select(static p => p.ErrorCode))
            )),
            (WriteTxnMarkersRequest r, WriteTxnMarkersResponse a) => r
                .Markers.Zip(a.Markers)
                .SelectMany(static m =>
                    m.Second.Topics.SelectMany(
                        static t => t.Partitions,
                        (t, p) =>
                            new Row(
                                Partition(t.Name, p.PartitionIndex),
                                $"{(m.First.TransactionResult ? "commit" : "abort")} the transaction of producer {m.First.ProducerId}",
                                p.ErrorCode
                            )
                    )
                ),
            _ => null,
        };

    private static IEnumerable<Row>? OfCluster(IWireMessage request, IWireMessage response) =>
        (request, response) switch
        {
            (AlterConfigsRequest r, AlterConfigsResponse a) => Configured(
                r.Resources.ToLookup(
                    static x => (x.ResourceType, x.ResourceName),
                    static x => x.Configs.Select(static c => c.Name)
                ),
                a.Responses.Select(static x => (x.ResourceType, x.ResourceName, x.ErrorCode))
            ),
            (IncrementalAlterConfigsRequest r, IncrementalAlterConfigsResponse a) => Configured(
                r.Resources.ToLookup(
                    static x => (x.ResourceType, x.ResourceName),
                    static x => x.Configs.Select(static c => $"{OperationOf(c.ConfigOperation)} {c.Name}")
                ),
                a.Responses.Select(static x => (x.ResourceType, x.ResourceName, x.ErrorCode))
            ),
            (AlterUserScramCredentialsRequest r, AlterUserScramCredentialsResponse a) => CredentialsAltered(r, a),
            (CreateAclsRequest r, CreateAclsResponse a) => r.Creations.Zip(a.Results, static (c, result) =>
                new Row(
                    $"{(AclResource)c.ResourceType} {c.ResourceName}",
                    DescribeAcl(c.Principal, c.Host, c.Operation, c.PermissionType, c.ResourcePatternType),
                    result.ErrorCode
                )
            ),
            (_, DeleteAclsResponse a) => a.FilterResults.SelectMany(static f =>
                f.ErrorCode != ErrorCode.None
                    ? [new Row("", "", f.ErrorCode)]
                    : f.MatchingAcls.Select(static c => new Row(
                        $"{(AclResource)c.ResourceType} {c.ResourceName}",
                        DescribeAcl(c.Principal, c.Host, c.Operation, c.PermissionType, c.PatternType),
                        c.ErrorCode
                    ))
            ),
            (AlterClientQuotasRequest r, AlterClientQuotasResponse a) => Quotas(r, a),
            (UpdateFeaturesRequest r, UpdateFeaturesResponse a) => r.FeatureUpdates.Select(f => new Row(
                $"feature {f.Feature}",
                $"to level {f.MaxVersionLevel}",
                a.ErrorCode != ErrorCode.None
                    ? a.ErrorCode
                    : a.Results.Find(x => x.Feature == f.Feature)?.ErrorCode ?? ErrorCode.None
            )),
            (UnregisterBrokerRequest r, UnregisterBrokerResponse a) =>
            [
                new Row($"broker {r.BrokerId}", "", a.ErrorCode),
            ],
            (AddRaftVoterRequest r, AddRaftVoterResponse a) => [new Row($"broker {r.VoterId}", "", a.ErrorCode)],
            (RemoveRaftVoterRequest r, RemoveRaftVoterResponse a) => [new Row($"broker {r.VoterId}", "", a.ErrorCode)],
            _ => null,
        };

    private static IEnumerable<Row>? OfGroups(IWireMessage request, IWireMessage response) =>
        (request, response) switch
        {
            (_, DeleteGroupsResponse a) => a.Results.Select(static g => new Row($"group {g.GroupId}", "", g.ErrorCode)),
            (OffsetDeleteRequest r, OffsetDeleteResponse a) when a.ErrorCode != ErrorCode.None =>
            [
                new Row($"group {r.GroupId}", "", a.ErrorCode),
            ],
            (OffsetDeleteRequest r, OffsetDeleteResponse a) => a.Topics.Select(t => new Row(
                $"group {r.GroupId}",
                $"offsets of {t.Name}",
                FirstOf(t.Partitions.Select(static p => p.ErrorCode))
            )),
            (AlterShareGroupOffsetsRequest r, AlterShareGroupOffsetsResponse a) => ShareOffsets(
                r.GroupId,
                a.ErrorCode,
                a.Responses.Select(static t => (t.TopicName, FirstOf(t.Partitions.Select(static p => p.ErrorCode))))
            ),
            (DeleteShareGroupOffsetsRequest r, DeleteShareGroupOffsetsResponse a) => ShareOffsets(
                r.GroupId,
                a.ErrorCode,
                a.Responses.Select(static t => (t.TopicName, t.ErrorCode))
            ),
            (OffsetCommitRequest r, OffsetCommitResponse a) => a.Topics.Select(t => new Row(
                $"group {r.GroupId}",
                $"offsets of {(t.Name.Length > 0 ? t.Name : t.TopicId.ToString())}",
                FirstOf(t.Partitions.Select(static p => p.ErrorCode))
            )),
            _ => null,
        };

    private static IEnumerable<Row> Created(CreateTopicsRequest request, CreateTopicsResponse response)
    {
        var requested = request.Topics.ToLookup(static topic => topic.Name);
        return response.Topics.Select(topic => new Row(
            Topic(topic.Name),
            SizeOf(requested[topic.Name].FirstOrDefault()),
            topic.ErrorCode
        ));
    }

    /// <summary>
    /// The response has one entry per entity, and may order both the entities and their parts differently.
    /// </summary>
    private static IEnumerable<Row> Quotas(AlterClientQuotasRequest request, AlterClientQuotasResponse response)
    {
        var errors = response.Entries.ToLookup(
            static e => KeyOf(e.Entity.Select(static p => (p.EntityType, p.EntityName))),
            static e => e.ErrorCode
        );
        return request.Entries.Select(e => new Row(
            Joined(e.Entity.Select(static part => $"{part.EntityType} {part.EntityName ?? "(default)"}")),
            Joined(
                e.Ops.Select(static op =>
                    op.Remove
                        ? $"delete {op.Key}"
                        : string.Create(CultureInfo.InvariantCulture, $"set {op.Key}={op.Value}")
                )
            ),
            errors[KeyOf(e.Entity.Select(static p => (p.EntityType, p.EntityName)))].FirstOrDefault()
        ));

        // Each part is prefixed with its length, so that a crafted name cannot produce the key of another entity.
        static string KeyOf(IEnumerable<(string Type, string? Name)> parts) =>
            string.Concat(
                parts
                    .Select(static p => $"{p.Type.Length}:{p.Type}{p.Name?.Length}:{p.Name}")
                    .Order(StringComparer.Ordinal)
            );
    }

    private static IEnumerable<Row> PartitionsCreated(
        CreatePartitionsRequest request,
        CreatePartitionsResponse response
    )
    {
        var requested = request.Topics.ToLookup(static topic => topic.Name, static topic => topic.Count);
        return response.Results.Select(topic => new Row(
            Topic(topic.Name),
            $"to {requested[topic.Name].FirstOrDefault()} partitions",
            topic.ErrorCode
        ));
    }

    private static IEnumerable<Row> RecordsDeleted(DeleteRecordsRequest request, DeleteRecordsResponse response)
    {
        var requested = request
            .Topics.SelectMany(static t => t.Partitions, static (t, p) => (Key: (t.Name, p.PartitionIndex), p.Offset))
            .ToLookup(static row => row.Key, static row => row.Offset);
        return response.Topics.SelectMany(
            static t => t.Partitions,
            (t, p) =>
                new Row(
                    Partition(t.Name, p.PartitionIndex),
                    $"before offset {requested[(t.Name, p.PartitionIndex)].FirstOrDefault()}",
                    p.ErrorCode
                )
        );
    }

    private static IEnumerable<Row> Configured(
        ILookup<(sbyte Type, string Name), IEnumerable<string>> requested,
        IEnumerable<(sbyte Type, string Name, ErrorCode Error)> results
    ) =>
        results.Select(row => new Row(
            Config(row.Type, row.Name),
            Joined(requested[(row.Type, row.Name)].SelectMany(static names => names)),
            row.Error
        ));

    private static IEnumerable<Row> Reassigned(
        AlterPartitionReassignmentsRequest request,
        AlterPartitionReassignmentsResponse response
    )
    {
        var requested = request
            .Topics.SelectMany(static t => t.Partitions, static (t, p) => (Key: (t.Name, p.PartitionIndex), p.Replicas))
            .ToLookup(static row => row.Key, static row => row.Replicas);
        return response.Responses.SelectMany(
            static t => t.Partitions,
            (t, p) =>
                new Row(
                    Partition(t.Name, p.PartitionIndex),
                    ReassignmentOf(requested[(t.Name, p.PartitionIndex)].FirstOrDefault()),
                    p.ErrorCode
                )
        );
    }

    private static IEnumerable<Row> CredentialsAltered(
        AlterUserScramCredentialsRequest request,
        AlterUserScramCredentialsResponse response
    )
    {
        var requested = request
            .Upsertions.Select(static c => (c.Name, Change: $"set {ScramOf(c.Mechanism)}"))
            .Concat(request.Deletions.Select(static c => (c.Name, Change: $"delete {ScramOf(c.Mechanism)}")))
            .ToLookup(static c => c.Name, static c => c.Change);
        return response.Results.Select(user => new Row(
            $"user {user.User}",
            Joined(requested[user.User]),
            user.ErrorCode
        ));
    }

    private static string SizeOf(CreateTopicsRequest.CreatableTopic? topic)
    {
        if (topic is null)
            return "";
        var size =
            topic.Assignments.Count > 0
                ? $"{topic.Assignments.Count} partitions"
                : $"partitions={topic.NumPartitions} replicas={topic.ReplicationFactor}";
        return topic.Configs.Count == 0 ? size : $"{size} {Joined(topic.Configs.Select(static c => c.Name))}";
    }

    private static IEnumerable<Row> ShareOffsets(
        string groupId,
        ErrorCode error,
        IEnumerable<(string Name, ErrorCode Error)> topics
    ) =>
        error != ErrorCode.None
            ? [new Row($"group {groupId}", "", error)]
            : topics.Select(topic => new Row($"group {groupId}", $"offsets of {topic.Name}", topic.Error));

    private static string Topic(string name) => $"topic {name}";

    private static string Partition(string topic, int index) => $"partition {topic}-{index}";

    /// <summary>Describes a config resource, given Kafka's resource type code.</summary>
    private static string Config(sbyte type, string name) =>
        type switch
        {
            2 => Topic(name),
            4 => name.Length == 0 ? "all brokers" : $"broker {name}",
            8 => $"logger of broker {name}",
            32 => $"group {name}",
            _ => $"resource {name}",
        };

    private static string OperationOf(sbyte operation) =>
        operation switch
        {
            0 => "set",
            1 => "delete",
            2 => "append to",
            3 => "subtract from",
            _ => "?",
        };

    private static string ReassignmentOf(List<int>? replicas) =>
        replicas is null ? "cancelled" : $"to {string.Join(',', replicas)}";

    private static string ScramOf(sbyte mechanism) => mechanism == 2 ? "SCRAM-SHA-512" : "SCRAM-SHA-256";

    private static string DescribeAcl(
        string principal,
        string host,
        sbyte operation,
        sbyte permission,
        sbyte pattern
    ) =>
        $"{(permission == 2 ? "deny" : "allow")} {principal} from {host} {(operation == 2 ? "All" : (AclOperation)operation)}{(pattern == 4 ? " (prefix)" : "")}";

    /// <summary>Joins names up to the length limit, because a request can contain megabytes of them.</summary>
    private static string Joined(IEnumerable<string> parts)
    {
        var text = new StringBuilder();
        foreach (var part in parts)
        {
            if (text.Length > TextCharsMax)
                break;
            if (text.Length > 0)
                text.Append(", ");
            text.Append(part.AsSpan(0, Math.Min(part.Length, TextCharsMax)));
        }

        return text.ToString();
    }

    private static ErrorCode FirstOf(IEnumerable<ErrorCode> errors) =>
        errors.FirstOrDefault(static e => e != ErrorCode.None);

    /// <summary>One change.</summary>
    internal readonly record struct Row(string Resource, string Change, ErrorCode Error);
}
