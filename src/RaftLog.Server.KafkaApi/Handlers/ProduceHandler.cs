using System.Diagnostics.CodeAnalysis;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Handlers.Transactions;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Produce (key 0), versions 3-13.</summary>
/// <remarks>
/// Each batch is validated, detached from the frame and posted to its partition before the next request starts, so one
/// connection's batches are appended in arrival order. v7 adds zstd; v8 adds record errors; v9 is flexible; v10 adds
/// leader hints (KIP-951); v13 adds topic ids. A transaction's first batch in a partition is verified with the
/// coordinator; starting at v12, that also adds the partition to the transaction (KIP-890). As in Kafka, the
/// transactional id is ignored for non-transactional batches. Divergences from Kafka: an unauthorized transactional id
/// fails only the transactional batches, and verification cannot be disabled.
/// </remarks>
internal sealed class ProduceHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    Leadership leadership,
    TransactionService transactions,
    PayloadPool payloads,
    TimeProvider calendar,
    RecompressionOffload recompression,
    ProduceDependencies operationDependencies
) : RequestHandler<ProduceRequest, ProduceResponse>
{
    /// <summary>The only client id that may write to internal topics, as in Kafka.</summary>
    private const string AdminClientId = "__admin_client";

    private const short TransactionV2FromVersion = 12;
    private const short TopicIdsFromVersion = 13;

    private static readonly BatchRejection Unauthorized = DefaultRejection(ErrorCode.TopicAuthorizationFailed);
    private static readonly BatchRejection UnknownTopic = DefaultRejection(ErrorCode.UnknownTopicOrPartition);
    private static readonly BatchRejection UnknownTopicId = DefaultRejection(ErrorCode.UnknownTopicId);
    private static readonly BatchRejection NotLeader = DefaultRejection(ErrorCode.NotLeaderOrFollower);
    private static readonly BatchRejection InternalTopic = new(
        ErrorCode.InvalidTopicException,
        "Clients may not write to internal topics."
    );

    protected override void Handle(RequestContext context, ProduceRequest request)
    {
        if (recompression.IsNeededBy(request, usesTopicIds: context.Version >= TopicIdsFromVersion))
            recompression.Run(this, context, request, Produce);
        else
            Produce(context, request);
    }

    private void Produce(RequestContext context, ProduceRequest request)
    {
        var builder = new ProduceResponseBuilder(
            request,
            context.Version,
            context.Client.Listener,
            leadership,
            partitions,
            cluster.SelfId
        );
        var acks = request.Acks switch
        {
            0 => AckLevel.None,
            1 => AckLevel.Leader,
            _ => AckLevel.Quorum,
        };
        var operation = new ProduceOperation(context, acks, builder, operationDependencies);
        var image = cluster.Image;
        var nowMs = calendar.GetUtcNow().ToUnixTimeMilliseconds();
        var verifier = VerifierOf(context, request);
        var slot = 0;
        try
        {
            foreach (var topic in request.TopicData)
            {
                var rejection = RejectionOf(context, request, topic, image, out var found);
                foreach (var partition in topic.PartitionData)
                {
                    if (found is not null && (uint)partition.Index < (uint)found.Partitions.Length)
                        builder.SetGroup(slot, found.GroupOf(partition.Index));
                    if (rejection is not null)
                        operation.Rejected(slot, rejection);
                    // found is not null when there is no rejection.
                    else
                        Post(context, found!, partition, acks, verifier, operation, builder, slot, nowMs);
                    slot++;
                }
            }
        }
        finally
        {
            // Always start verification: partitions hold the producer's batches until they get its result.
            verifier?.Posted();
        }

        operation.Posted(RequestTimeout.Of(request.TimeoutMs));
    }

    protected override ProduceResponse? BuildErrorResponse(
        RequestContext context,
        ProduceRequest request,
        ErrorCode error
    )
    {
        if (request.Acks == 0)
            return null;
        var builder = new ProduceResponseBuilder(
            request,
            context.Version,
            context.Client.Listener,
            leadership,
            partitions,
            cluster.SelfId
        );
        for (var slot = 0; slot < builder.Slots; slot++)
            builder.Rejected(slot, DefaultRejection(error));
        return builder.Response;
    }

    /// <summary>Returns null if the request is not allowed to contain transactional batches.</summary>
    private ProduceVerifier? VerifierOf(RequestContext context, ProduceRequest request) =>
        request.TransactionalId is { Length: > 0 } id && Producers.MayUseTransactionalId(authorizer, context, id)
            ? new ProduceVerifier(transactions, id, adds: context.Version >= TransactionV2FromVersion)
            : null;

    /// <summary>Returns the error that applies to the whole topic, or null if there is none.</summary>
    private BatchRejection? RejectionOf(
        RequestContext context,
        ProduceRequest request,
        ProduceRequest.TopicProduceData requested,
        MetadataImage image,
        out TopicImage? topic
    )
    {
        topic = null;
        if (request.Acks is < -1 or > 1)
            return new BatchRejection(
                ErrorCode.InvalidRequiredAcks,
                $"Required acks must be -1, 0 or 1, but the request has {request.Acks}."
            );
        var isKnown =
            context.Version >= TopicIdsFromVersion
                ? image.TryGetTopic(requested.TopicId, out topic)
                : image.TryGetTopic(requested.Name, out topic);
        if (!isKnown && context.Version >= TopicIdsFromVersion)
            return UnknownTopicId;
        if (!authorizer.AllowsTopic(context, AclOperation.Write, topic?.Name ?? requested.Name))
            return Unauthorized;
        if (!isKnown)
            return UnknownTopic;
        // topic is not null when isKnown is true.
        return topic!.IsInternal && context.ClientId != AdminClientId ? InternalTopic : null;
    }

    private void Post(
        RequestContext context,
        TopicImage topic,
        ProduceRequest.PartitionProduceData requested,
        AckLevel acks,
        ProduceVerifier? verifier,
        ProduceOperation operation,
        ProduceResponseBuilder builder,
        int slot,
        long nowMs
    )
    {
        if ((uint)requested.Index >= (uint)topic.Partitions.Length)
        {
            operation.Rejected(slot, UnknownTopic);
            return;
        }

        var group = topic.GroupOf(requested.Index);
        if (!TryFind(group, requested, out var partition))
        {
            operation.Rejected(slot, NotLeader);
            return;
        }

        var records = requested.Records.Bytes.Span;
        var settings = cluster.Configs.TopicSettings(cluster.Image, topic);
        var rejection = BatchAdmission.Admit(
            new ReceivedRecords(records, context.Frame, payloads),
            new TopicPartition(topic.Name, requested.Index),
            settings,
            context.Version,
            topic.IsInternal ? null : verifier,
            nowMs,
            operation.DecompressedBytesMax,
            builder.RecordErrorsLeft,
            out var batch,
            out var summary
        );
        operation.Validated(records.Length, summary.DecompressedBytes);
        if (rejection is not null)
        {
            operation.Rejected(slot, rejection);
            return;
        }

        operation.Admitted(slot, topic.Name, records.Length, summary.RecordsCount);
        if (
            (settings.Get(TopicConfigs.KeySchemaValidation) || settings.Get(TopicConfigs.ValueSchemaValidation))
            && operationDependencies.SchemaIds is { } validation
        )
            validation.Produce(partition, settings, batch, acks, operation, slot);
        else
            partition.Produce(batch, acks, operation, slot);
    }

    /// <summary>
    /// Finds the local partition, or records the rejection. The partition may open and become leader a moment later,
    /// and later batches must not overtake this batch's retry.
    /// </summary>
    private bool TryFind(
        RaftGroupId group,
        ProduceRequest.PartitionProduceData requested,
        [NotNullWhen(true)] out Partition? partition
    )
    {
        if (partitions.TryGet(group, out partition))
            return true;
        if (requested.Records.Bytes.Length >= RecordBatchHeader.Bytes)
            partitions.RecordRejectedBatch(group, new RecordBatchHeader(requested.Records.Bytes.Span));
        return partitions.TryGet(group, out partition);
    }

    private static BatchRejection DefaultRejection(ErrorCode error) => new(error, error.DefaultMessage());
}
