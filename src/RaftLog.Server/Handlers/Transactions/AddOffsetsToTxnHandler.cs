using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.Transactions;

/// <summary>AddOffsetsToTxn (key 25), versions 0-4.</summary>
/// <remarks>
/// Adds the group's <c>__consumer_offsets</c> partition to the transaction (KP-51). v2 PRODUCER_FENCED; v3 flexible; v4 TRANSACTION_ABORTABLE.
/// Divergences from Kafka: the request waits for the previous transaction to complete.
/// </remarks>
internal sealed class AddOffsetsToTxnHandler(HandlerServices services) : AsyncRequestHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(services.Logger)
{
    /// <inheritdoc/>
    protected override async Task<AddOffsetsToTxnResponse> AnswerAsync(RequestContext context, AddOffsetsToTxnRequest request)
    {
        if (!Producers.MayUse(services, context, request.TransactionalId)) return Refuse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        if (!services.Authorizer.Allows(context, AclOperation.Read, AclResource.Group, request.GroupId)) return Refuse(context, request, ErrorCode.GroupAuthorizationFailed);

        // Producers look for the group's coordinator only after this, so the topic may have to be created.
        var (homes, error) = await services.Groups.LocateAsync([request.GroupId]);
        if (error != ErrorCode.None) return Refuse(context, request, error);
        var partition = new TopicPartition(TopicNames.ConsumerOffsets, homes[0].Partition);
        var producer = new ProducerIdentity(request.ProducerId, request.ProducerEpoch);
        var answer = await services.Transactions.Coordinator.DecideAsync(new JoinTransaction(request.TransactionalId, producer, [partition], Adds: true));
        return answer.Error == ErrorCode.None ? new AddOffsetsToTxnResponse() : Refuse(context, request, answer.Error);
    }

    /// <inheritdoc/>
    protected override AddOffsetsToTxnResponse Refuse(RequestContext context, AddOffsetsToTxnRequest request, ErrorCode error)
    {
        context.Note(error);
        return new AddOffsetsToTxnResponse { ErrorCode = error };
    }
}
