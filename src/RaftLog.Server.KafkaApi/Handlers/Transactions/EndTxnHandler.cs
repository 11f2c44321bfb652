using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>EndTxn (key 26), versions 0-5.</summary>
/// <remarks>
/// Responds once the commit or abort decision is committed; markers are written afterwards (KP-45). v2 adds
/// PRODUCER_FENCED; v3 is flexible; v4 adds TRANSACTION_ABORTABLE; v5 adds transaction protocol v2 (KIP-890).
/// Divergences from Kafka: a retry succeeds while markers are still being written. In v5, RaftLog's client gets
/// TRANSACTION_ABORTABLE for the commit of a timed-out transaction, so that its producer can continue. Before v5, so
/// can a producer that aborts a transaction which has only waited for the markers of its previous commit.
/// </remarks>
internal sealed class EndTxnHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    TransactionService transactions,
    ILogger logger
) : AsyncRequestHandler<EndTxnRequest, EndTxnResponse>(logger)
{
    private const short ProtocolV2FromVersion = 5;

    protected override async Task<EndTxnResponse> ProcessAsync(RequestContext context, EndTxnRequest request)
    {
        if (!Producers.MayUseTransactionalId(authorizer, context, request.TransactionalId))
            return BuildErrorResponse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        var producer = new ProducerIdentity(request.ProducerId, request.ProducerEpoch);
        var end = new EndTransaction(
            request.TransactionalId,
            producer,
            request.Committed,
            context.Version >= ProtocolV2FromVersion
        );

        // Never resubmit a request of transaction protocol v1: after waiting for the controller, it could end a later
        // transaction.
        var (error, next) = await (
            end.IsProtocolV2
                ? Producers.DecideAsync(cluster, transactions, end)
                : transactions.Coordinator.DecideAsync(end)
        );

        // Kafka Streams recovers from PRODUCER_FENCED, but not from TRANSACTION_ABORTABLE (KAFKA-20785).
        var isOwnClient = context.Client.Software?.Name == ApiVersionsRequest.RaftLogClientName;
        if (error == ErrorCode.TransactionAbortable && !isOwnClient)
            error = ErrorCode.ProducerFenced;
        if (error != ErrorCode.None)
            return BuildErrorResponse(context, request, error);
        return end.IsProtocolV2
            ? new EndTxnResponse { ProducerId = next.Id, ProducerEpoch = next.Epoch }
            : new EndTxnResponse();
    }

    protected override EndTxnResponse BuildErrorResponse(RequestContext context, EndTxnRequest request, ErrorCode error)
    {
        context.RecordError(error);
        return new EndTxnResponse { ErrorCode = error };
    }
}
