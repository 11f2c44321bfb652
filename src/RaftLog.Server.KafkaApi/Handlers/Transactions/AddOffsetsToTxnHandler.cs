using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>AddOffsetsToTxn (key 25), versions 0-4.</summary>
/// <remarks>
/// Adds the group's <c>__consumer_offsets</c> partition to the transaction (KP-51). v2 adds PRODUCER_FENCED; v3 is
/// flexible; v4 adds TRANSACTION_ABORTABLE. Divergences from Kafka: the request waits for the previous transaction to
/// complete.
/// </remarks>
internal sealed class AddOffsetsToTxnHandler(
    IAuthorizer authorizer,
    GroupCoordinator groups,
    TransactionService transactions,
    ILogger logger
) : AsyncRequestHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(logger)
{
    protected override async Task<AddOffsetsToTxnResponse> ProcessAsync(
        RequestContext context,
        AddOffsetsToTxnRequest request
    )
    {
        if (!Producers.MayUseTransactionalId(authorizer, context, request.TransactionalId))
            return BuildErrorResponse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
            return BuildErrorResponse(context, request, ErrorCode.GroupAuthorizationFailed);

        // Producers look up the group's coordinator only after this request, so __consumer_offsets may have to be
        // created here.
        var (offsetsPartitions, error) = await groups.LocateAsync([request.GroupId]);
        if (error != ErrorCode.None)
            return BuildErrorResponse(context, request, error);
        var partition = new TopicPartition(TopicNames.ConsumerOffsets, offsetsPartitions[0].Partition);
        var producer = new ProducerIdentity(request.ProducerId, request.ProducerEpoch);
        var response = await transactions.Coordinator.DecideAsync(
            new JoinTransaction(request.TransactionalId, producer, [partition], Adds: true)
        );
        return response.Error == ErrorCode.None
            ? new AddOffsetsToTxnResponse()
            : BuildErrorResponse(context, request, response.Error);
    }

    protected override AddOffsetsToTxnResponse BuildErrorResponse(
        RequestContext context,
        AddOffsetsToTxnRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new AddOffsetsToTxnResponse { ErrorCode = error };
    }
}
