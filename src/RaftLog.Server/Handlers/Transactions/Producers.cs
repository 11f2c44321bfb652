using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.Transactions;

/// <summary>What the handlers of producers' requests have in common.</summary>
internal static class Producers
{
    /// <summary>Whether the client may write in transactions of an id; TRANSACTIONAL_ID_AUTHORIZATION_FAILED otherwise.</summary>
    internal static bool MayUse(HandlerServices services, RequestContext context, string transactionalId) =>
        services.Transactions.IsOffered && services.Authorizer.Allows(context, AclOperation.Write, AclResource.TransactionalId, transactionalId);

    /// <summary>
    /// A new producer id, or none. Why the controller gave no ids (it moves, its disk is full, it is slow) is nothing a producer can judge: Java's
    /// before 4.0 give up for good on codes they do not expect here. Kafka answers this one while a broker has no ids, and every client asks again.
    /// </summary>
    internal static async Task<(long ProducerId, ErrorCode Error)> NextIdAsync(IClusterMetadata cluster)
    {
        try
        {
            var next = await cluster.NextProducerIdAsync(CancellationToken.None);
            return next.Error is ErrorCode.None or ErrorCode.UnknownServerError ? next : (ProducerIdentity.NoId, ErrorCode.CoordinatorLoadInProgress);
        }
        catch (Exception e) when (e is MetadataUnavailableException or TimeoutException)
        {
            return (ProducerIdentity.NoId, ErrorCode.CoordinatorLoadInProgress);
        }
    }

    /// <summary>
    /// Has the coordinator decide on a request that may need a new producer id. Few do, so one is fetched only when the coordinator has put the
    /// request off: the others do not depend on the controller.
    /// </summary>
    internal static async Task<TransactionAnswer> DecideAsync(HandlerServices services, TransactionRequest request)
    {
        var coordinator = services.Transactions.Coordinator;
        var answer = await coordinator.DecideAsync(request);
        if (answer.Error != ErrorCode.CoordinatorLoadInProgress) return answer;
        var (spare, error) = await NextIdAsync(services.Cluster);
        return error == ErrorCode.None ? await coordinator.DecideAsync(request with { SpareProducerId = spare }) : TransactionAnswer.Refused(error);
    }
}
