using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Handlers.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>InitProducerId (key 22), versions 0-5.</summary>
/// <remarks>
/// A non-transactional producer always gets a new id and epoch 0, regardless of the id and epoch it sends (v3,
/// KIP-360), because it bumps its epoch locally. Transactional producers are handled by their coordinator (KP-42,
/// KP-46). Divergences from Kafka: if the request aborts a transaction or finds a transaction that is already ending,
/// the request waits for that transaction to complete.
/// </remarks>
internal sealed class InitProducerIdHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    TransactionService transactions,
    ILogger logger
) : AsyncRequestHandler<InitProducerIdRequest, InitProducerIdResponse>(logger)
{
    private const long NoProducerId = -1;
    private const short NoProducerEpoch = -1;

    protected override async Task<InitProducerIdResponse> ProcessAsync(
        RequestContext context,
        InitProducerIdRequest request
    )
    {
        var rejection = Check(context, request);
        if (rejection != ErrorCode.None)
            return BuildErrorResponse(context, request, rejection);
        var (error, producer) = request.TransactionalId is { } id
            ? await Producers.DecideAsync(
                cluster,
                transactions,
                new InitProducer(
                    id,
                    new ProducerIdentity(request.ProducerId, request.ProducerEpoch),
                    request.TransactionTimeoutMs
                )
            )
            : await NewProducerAsync();
        return error == ErrorCode.None
            ? new InitProducerIdResponse { ProducerId = producer.Id, ProducerEpoch = producer.Epoch }
            : BuildErrorResponse(context, request, error);
    }

    protected override InitProducerIdResponse BuildErrorResponse(
        RequestContext context,
        InitProducerIdRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new InitProducerIdResponse
        {
            ErrorCode = error,
            ProducerId = NoProducerId,
            ProducerEpoch = NoProducerEpoch,
        };
    }

    private async Task<TransactionResponse> NewProducerAsync()
    {
        var (producerId, error) = await Producers.NextIdAsync(cluster);
        return new TransactionResponse(error, new ProducerIdentity(producerId, 0));
    }

    private ErrorCode Check(RequestContext context, InitProducerIdRequest request)
    {
        if (request.TransactionalId is "")
            return ErrorCode.InvalidRequest;
        if (request.TransactionalId is { } id && !Producers.MayUseTransactionalId(authorizer, context, id))
            return ErrorCode.TransactionalIdAuthorizationFailed;
        if (request.TransactionalId is null && !MayWrite(context))
            return ErrorCode.ClusterAuthorizationFailed;
        var hasEpoch = request.ProducerEpoch != NoProducerEpoch;
        return context.Version >= 3 && (request.ProducerId != NoProducerId) != hasEpoch
            ? ErrorCode.InvalidRequest
            : ErrorCode.None;
    }

    /// <summary>Write access to any topic implies IdempotentWrite (KP-85).</summary>
    private bool MayWrite(RequestContext context) =>
        authorizer.AllowsCluster(context, AclOperation.IdempotentWrite, OnDenial.TryAlternative)
        || authorizer.AllowsAny(context, AclOperation.Write, AclResource.Topic);
}
