using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>Logic shared by the handlers of producer requests.</summary>
internal static class Producers
{
    /// <summary>If this is false, callers return TRANSACTIONAL_ID_AUTHORIZATION_FAILED.</summary>
    internal static bool MayUseTransactionalId(
        IAuthorizer authorizer,
        RequestContext context,
        string transactionalId
    ) => authorizer.Allows(context, AclOperation.Write, AclResource.TransactionalId, transactionalId);

    /// <summary>
    /// Allocates a producer id. Controller failures (failover, full disk, timeout) become COORDINATOR_LOAD_IN_PROGRESS,
    /// which Kafka also returns when it has no ids and which every client retries. Java producers before 4.0 treat
    /// unexpected codes here as fatal.
    /// </summary>
    internal static async Task<(long ProducerId, ErrorCode Error)> NextIdAsync(IClusterMetadata cluster)
    {
        try
        {
            var next = await cluster.NextProducerIdAsync(CancellationToken.None);
            return next.Error is ErrorCode.None or ErrorCode.UnknownServerError
                ? next
                : (ProducerIdentity.NoId, ErrorCode.CoordinatorLoadInProgress);
        }
        catch (Exception e) when (e is MetadataUnavailableException or TimeoutException)
        {
            return (ProducerIdentity.NoId, ErrorCode.CoordinatorLoadInProgress);
        }
    }

    /// <summary>
    /// Submits a request that may need a new producer id to the coordinator. Few requests need an id, so the id is
    /// allocated only after the coordinator defers the request. Other requests therefore do not depend on the
    /// controller.
    /// </summary>
    internal static async Task<TransactionResponse> DecideAsync(
        IClusterMetadata cluster,
        TransactionService transactions,
        TransactionRequest request
    )
    {
        var coordinator = transactions.Coordinator;
        var response = await coordinator.DecideAsync(request);
        if (response.Error != ErrorCode.CoordinatorLoadInProgress)
            return response;
        var (spare, error) = await NextIdAsync(cluster);
        return error == ErrorCode.None
            ? await coordinator.DecideAsync(request with { SpareProducerId = spare })
            : TransactionResponse.Rejected(error);
    }
}
