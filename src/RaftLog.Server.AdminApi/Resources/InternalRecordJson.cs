using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using JsonRecord = (System.Text.Json.Nodes.JsonObject Key, System.Text.Json.Nodes.JsonObject? Value);

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Converts the records of <c>__consumer_offsets</c> and <c>__transaction_state</c> to JSON. The key's <c>type</c> is
/// the name of Kafka's record schema. A tombstone keeps its null value.
/// </summary>
internal sealed class InternalRecordJson(Func<byte[], byte[]?, JsonRecord?> read)
{
    /// <summary>Leaves non-ASCII names unescaped, so that a search finds them.</summary>
    private static readonly JsonWriterOptions Unescaped = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Returns null for a topic whose record format the broker does not define.</summary>
    internal static InternalRecordJson? ForTopic(string topic) =>
        topic switch
        {
            TopicNames.ConsumerOffsets => new(ReadGroupRecord),
            TopicNames.TransactionState => new(ReadTransactionRecord),
            _ => null,
        };

    /// <summary>Returns the key and value as UTF-8 JSON, or null for a malformed record or an unknown type.</summary>
    internal (byte[] Key, byte[]? Value)? Decode(NullableBytes key, NullableBytes value)
    {
        try
        {
            return read(key.Span.ToArray(), value.ToArray()) is { } json
                ? (Utf8Of(json.Key), json.Value is null ? null : Utf8Of(json.Value))
                : null;
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }

    private static JsonRecord? ReadGroupRecord(byte[] key, byte[]? value) =>
        GroupRecordCodec.Read(key, value) switch
        {
            OffsetRecord r => Pair(
                r,
                "OffsetCommit",
                r.Committed,
                JsonOf,
                ("topic", r.Topic),
                ("partition", r.Partition)
            ),
            ClassicGroupRecord r => Pair(r, "GroupMetadata", r.Stored, JsonOf),
            ConsumerGroupRecord r => Pair(r, "ConsumerGroupMetadata", r.Stored, JsonOf),
            ConsumerMemberRecord r => Pair(
                r,
                "ConsumerGroupMemberMetadata",
                r.Stored,
                JsonOf,
                ("memberId", r.MemberId)
            ),
            TargetEpochRecord r => Pair(r, "ConsumerGroupTargetAssignmentMetadata", r.Stored, JsonOf),
            TargetAssignmentRecord r => Pair(
                r,
                "ConsumerGroupTargetAssignmentMember",
                r.Target,
                JsonOf,
                ("memberId", r.MemberId)
            ),
            CurrentAssignmentRecord r => Pair(
                r,
                "ConsumerGroupCurrentMemberAssignment",
                r.Current,
                JsonOf,
                ("memberId", r.MemberId)
            ),
            ResolvedPatternRecord r => Pair(
                r,
                "ConsumerGroupRegularExpression",
                r.Resolved,
                JsonOf,
                ("regularExpression", r.Pattern)
            ),
            _ => null,
        };

    private static JsonRecord? ReadTransactionRecord(byte[] key, byte[]? value) =>
        TransactionRecordCodec.Read(key, value) is var (id, stored)
            ? (
                new JsonObject { ["transactionalId"] = id, ["type"] = "TransactionLog" },
                stored is null ? null : JsonOf(stored)
            )
            : null;

    /// <summary>The type comes last, so that the start of a key identifies the record in a narrow column.</summary>
    private static JsonRecord Pair<T>(
        GroupRecord record,
        string type,
        T? value,
        Func<T, JsonObject> jsonOf,
        params (string Name, JsonNode Value)[] keyFields
    )
        where T : class
    {
        var key = new JsonObject { ["group"] = record.GroupId };
        foreach (var field in keyFields)
            key[field.Name] = field.Value;
        key["type"] = type;
        return (key, value is null ? null : jsonOf(value));
    }

    private static JsonObject JsonOf(CommittedOffset offset) =>
        new()
        {
            ["offset"] = offset.Position,
            ["leaderEpoch"] = offset.LeaderEpoch,
            ["metadata"] = offset.Metadata,
            ["commitTimestamp"] = offset.CommittedAtMs,
            ["expireTimestamp"] = offset.ExpiresAtMs,
            ["topicId"] = offset.TopicId == Guid.Empty ? null : offset.TopicId.ToKafkaString(),
        };

    private static JsonObject JsonOf(StoredClassicGroup group) =>
        new()
        {
            ["generation"] = group.Generation,
            ["protocolType"] = group.ProtocolType,
            ["protocol"] = group.ProtocolName,
            ["leader"] = group.LeaderId,
            ["currentStateTimestamp"] = group.SinceMs,
            ["members"] = ArrayOf(group.Members, member => JsonOf(member, group.ProtocolType)),
        };

    /// <summary>Other protocol types than the consumers' have an opaque assignment, which becomes base64.</summary>
    private static JsonObject JsonOf(StoredClassicMember member, string protocolType) =>
        new()
        {
            ["memberId"] = member.MemberId,
            ["groupInstanceId"] = member.InstanceId,
            ["clientId"] = member.ClientId,
            ["clientHost"] = member.ClientHost,
            ["rebalanceTimeoutMs"] = member.RebalanceTimeoutMs,
            ["sessionTimeoutMs"] = member.SessionTimeoutMs,
            ["subscription"] = Convert.ToBase64String(member.Subscription.Span),
            ["assignment"] =
                protocolType == EmbeddedConsumerProtocol.ProtocolType
                && EmbeddedConsumerProtocol.ReadAssignment(member.Assignment) is { } assignment
                    ? ArrayOf(assignment.AssignedPartitions, static each =>
                        TopicOf("topic", each.Topic, each.Partitions)
                    )
                    : Convert.ToBase64String(member.Assignment.Span),
        };

    private static JsonObject JsonOf(StoredConsumerGroup group) =>
        new() { ["epoch"] = group.Epoch, ["metadataHash"] = group.MetadataHash };

    private static JsonObject JsonOf(ConsumerMemberMetadata member) =>
        new()
        {
            ["clientId"] = member.ClientId,
            ["clientHost"] = member.ClientHost,
            ["instanceId"] = member.InstanceId,
            ["rackId"] = member.RackId,
            ["subscribedTopicNames"] = ArrayOf(member.Topics, static topic => topic),
            ["subscribedTopicRegex"] = member.Pattern,
            ["rebalanceTimeoutMs"] = member.RebalanceTimeoutMs,
            ["serverAssignor"] = member.ServerAssignor,
            ["usesClassicProtocol"] = member.Classic is not null,
        };

    private static JsonObject JsonOf(StoredTargetEpoch target) =>
        new() { ["assignmentEpoch"] = target.Epoch, ["assignmentTimestamp"] = target.MadeAtMs };

    private static JsonObject JsonOf(PartitionSet target) => new() { ["topicPartitions"] = TopicsOf(target) };

    private static JsonObject JsonOf(MemberAssignment current) =>
        new()
        {
            ["memberEpoch"] = current.Epoch,
            ["previousMemberEpoch"] = current.PreviousEpoch,
            ["state"] = current.State.ToString(),
            ["assignedPartitions"] = TopicsOf(current.Assigned),
            ["partitionsPendingRevocation"] = TopicsOf(current.PendingRevocation),
        };

    private static JsonObject JsonOf(ResolvedPattern pattern) =>
        new()
        {
            ["topics"] = ArrayOf(pattern.Topics, static topic => topic),
            ["version"] = pattern.Version,
            ["timestamp"] = pattern.ResolvedAtMs,
        };

    private static JsonObject JsonOf(StoredTransaction transaction) =>
        new()
        {
            ["state"] = transaction.Status.ToString(),
            ["producerId"] = transaction.Producer.Id,
            ["producerEpoch"] = transaction.Producer.Epoch,
            ["timeoutMs"] = transaction.TimeoutMs,
            ["startTimestamp"] = transaction.StartedMs,
            ["lastUpdateTimestamp"] = transaction.UpdatedMs,
            ["topics"] = ArrayOf(
                transaction.Partitions.GroupBy(static each => each.Topic, static each => each.Partition),
                static topic => TopicOf("topic", topic.Key, topic)
            ),
        };

    private static JsonArray TopicsOf(PartitionSet partitions) =>
        ArrayOf(partitions.ByTopic(), static topic =>
            TopicOf("topicId", topic.TopicId.ToKafkaString(), topic.Partitions)
        );

    private static JsonObject TopicOf(string field, string topic, IEnumerable<int> partitions) =>
        new() { [field] = topic, ["partitions"] = ArrayOf(partitions, static partition => partition) };

    private static JsonArray ArrayOf<T>(IEnumerable<T> items, Func<T, JsonNode?> jsonOf) =>
        new(items.Select(jsonOf).ToArray());

    private static byte[] Utf8Of(JsonObject json)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, Unescaped))
            json.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }
}
