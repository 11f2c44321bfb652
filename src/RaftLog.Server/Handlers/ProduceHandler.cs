using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Handlers.Transactions;
using RaftLog.Server.Producing;
using RaftLog.Server.Requests;
using RaftLog.Server.Transactions;

namespace RaftLog.Server.Handlers;

/// <summary>Produce (key 0), versions 3-13; 0-2 are advertised (KAFKA-18659) and closed on.</summary>
/// <remarks>
/// Each partition's batch is checked, taken out of the request and posted to its partition before this returns, so that batches of one
/// connection are appended in the order they came. v7 zstd; v8 record errors; v9 flexible; v10 leader hints (KIP-951); v13 topic ids.
/// The first batch of a transaction in a partition is verified with its coordinator; from v12 on, the partition joins the transaction that way
/// (KIP-890). As in Kafka, a transactional id beside plain batches says nothing. Divergences from Kafka: a transactional id that the client may not
/// use fails the transactional batches only, and verification cannot be switched off.
/// </remarks>
internal sealed class ProduceHandler(HandlerServices services) : RequestHandler<ProduceRequest, ProduceResponse>
{
    /// <summary>The one client that may write to coordinators' topics, as in Kafka.</summary>
    private const string AdminClientId = "__admin_client";

    private const short JoinsByWritingFromVersion = 12;
    private const short TopicIdsFromVersion = 13;

    private static readonly BatchRefusal Unauthorized = Plain(ErrorCode.TopicAuthorizationFailed);
    private static readonly BatchRefusal UnknownTopic = Plain(ErrorCode.UnknownTopicOrPartition);
    private static readonly BatchRefusal UnknownTopicId = Plain(ErrorCode.UnknownTopicId);
    private static readonly BatchRefusal NotLeader = Plain(ErrorCode.NotLeaderOrFollower);
    private static readonly BatchRefusal InternalTopic =
        new(ErrorCode.InvalidTopicException, "Clients may not write to internal topics.");

    private readonly IClusterMetadata _cluster = services.Cluster;

    /// <inheritdoc/>
    protected override void Handle(RequestContext context, ProduceRequest request)
    {
        var answers = new ProduceAnswers(request, context.Version, context.Client.Listener, services);
        var acks = request.Acks switch
        {
            0 => AckLevel.None,
            1 => AckLevel.Leader,
            _ => AckLevel.Quorum,
        };
        var operation = new ProduceOperation(context, acks, answers, services);
        var image = _cluster.Image;
        var nowMs = services.NowMs;
        var verifier = VerifierOf(context, request);
        var slot = 0;
        try
        {
            foreach (var topic in request.TopicData)
            {
                var refusal = RefusalOf(context, request, topic, image, out var found);
                foreach (var partition in topic.PartitionData)
                {
                    if (found is not null && (uint)partition.Index < (uint)found.Partitions.Length) answers.Locate(slot, found.GroupOf(partition.Index));
                    if (refusal is not null) operation.Refused(slot, refusal);
                    else Post(context, found!, partition, acks, verifier, operation, answers, slot, nowMs); // not refused, so found
                    slot++;
                }
            }
        }
        finally
        {
            // Partitions hold their producer's batches until they are answered.
            verifier?.Posted();
        }

        operation.Posted(TimeSpan.FromMilliseconds(Math.Max(request.TimeoutMs, 0)));
    }

    /// <inheritdoc/>
    protected override ProduceResponse? Refuse(RequestContext context, ProduceRequest request, ErrorCode error)
    {
        if (request.Acks == 0) return null;
        var answers = new ProduceAnswers(request, context.Version, context.Client.Listener, services);
        for (var slot = 0; slot < answers.Slots; slot++) answers.Refused(slot, Plain(error));
        return answers.Response;
    }

    /// <summary>Null when the request may have no transactional batches.</summary>
    private ProduceVerifier? VerifierOf(RequestContext context, ProduceRequest request) =>
        request.TransactionalId is { Length: > 0 } id && Producers.MayUse(services, context, id)
            ? new ProduceVerifier(services.Transactions, id, adds: context.Version >= JoinsByWritingFromVersion)
            : null;

    /// <summary>Why nothing of a topic can be written; null when it can.</summary>
    private BatchRefusal? RefusalOf(
        RequestContext context,
        ProduceRequest request,
        ProduceRequest.TopicProduceData asked,
        MetadataImage image,
        out TopicImage? topic)
    {
        topic = null;
        if (request.Acks is < -1 or > 1)
            return new BatchRefusal(ErrorCode.InvalidRequiredAcks, $"Required acks must be -1, 0 or 1, are {request.Acks}.");
        var isKnown = context.Version >= TopicIdsFromVersion
            ? image.TryGetTopic(asked.TopicId, out topic)
            : image.TryGetTopic(asked.Name, out topic);
        if (!isKnown && context.Version >= TopicIdsFromVersion) return UnknownTopicId;
        if (!services.Authorizer.Allows(context, AclOperation.Write, AclResource.Topic, topic?.Name ?? asked.Name)) return Unauthorized;
        if (!isKnown) return UnknownTopic;
        return topic!.IsInternal && context.ClientId != AdminClientId ? InternalTopic : null; // known
    }

    private void Post(
        RequestContext context,
        TopicImage topic,
        ProduceRequest.PartitionProduceData asked,
        AckLevel acks,
        ProduceVerifier? verifier,
        ProduceOperation operation,
        ProduceAnswers answers,
        int slot,
        long nowMs)
    {
        if ((uint)asked.Index >= (uint)topic.Partitions.Length)
        {
            operation.Refused(slot, UnknownTopic);
            return;
        }

        var group = topic.GroupOf(asked.Index);
        if (!TryFind(group, asked, out var partition))
        {
            operation.Refused(slot, NotLeader);
            return;
        }

        var records = asked.Records.Bytes.Span;
        var refusal = BatchAdmission.Admit(
            new ReceivedRecords(records, context.Frame, services.Payloads),
            new TopicPartition(topic.Name, asked.Index),
            _cluster.Configs.TopicSettings(_cluster.Image, topic),
            context.Version,
            topic.IsInternal ? null : verifier,
            nowMs,
            operation.DecompressedBytesMax,
            answers.RecordErrorsRoom,
            out var batch,
            out var summary);
        operation.Validated(records.Length, summary.DecompressedBytes);
        if (refusal is not null)
        {
            operation.Refused(slot, refusal);
            return;
        }

        operation.Admitted(slot, topic.Name, records.Length, summary.RecordsCount);
        partition.Produce(batch, acks, operation, slot);
    }

    /// <summary>
    /// The partition may be open, and even led here, a moment later. Then batches sent behind this one must wait until this one is retried.
    /// </summary>
    private bool TryFind(RaftGroupId group, ProduceRequest.PartitionProduceData asked, [NotNullWhen(true)] out Partition? partition)
    {
        if (services.Partitions.TryGet(group, out partition)) return true;
        if (asked.Records.Bytes.Length >= RecordBatchHeader.Bytes) services.Partitions.NoteRefusal(group, new RecordBatchHeader(asked.Records.Bytes.Span));
        return services.Partitions.TryGet(group, out partition);
    }

    private static BatchRefusal Plain(ErrorCode error) => new(error, error.DefaultMessage());
}
