using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>FindCoordinator (key 10), versions 0-6.</summary>
/// <remarks>
/// Returns the leader of the key's partition of <c>__consumer_offsets</c> or <c>__transaction_state</c>. The first
/// request creates the topic and waits for it. v1 adds key types; v3 is flexible; v4 adds multiple keys (KIP-699); v6
/// adds share coordinators. Divergences from Kafka: RaftLog has none, so that key type returns INVALID_REQUEST.
/// </remarks>
internal sealed class FindCoordinatorHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    Leadership leadership,
    GroupCoordinator groups,
    TransactionService transactions,
    TimeProvider time,
    ILogger logger
) : AsyncRequestHandler<FindCoordinatorRequest, FindCoordinatorResponse>(logger)
{
    private const short SeveralKeysFromVersion = 4;
    private const sbyte GroupKey = 0;
    private const sbyte TransactionKey = 1;

    /// <summary>
    /// The maximum wait for the topic's creation. After that the client gets a retriable error and retries in about 100
    /// ms.
    /// </summary>
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(5);

    protected override async Task<FindCoordinatorResponse> ProcessAsync(
        RequestContext context,
        FindCoordinatorRequest request
    )
    {
        var keys = KeysOf(context, request);
        var rejected = keys.ConvertAll(key => Check(context, request.KeyType, key));
        List<string> allowed = [.. keys.Where((_, i) => rejected[i] is null)];
        var (partitions, error) = await LocateAsync(
            request.KeyType == TransactionKey ? transactions.Coordinator : groups,
            allowed
        );
        var rows = new List<FindCoordinatorResponse.Coordinator>(keys.Count);
        var located = 0;
        for (var i = 0; i < keys.Count; i++)
            rows.Add(
                rejected[i]
                    ?? (
                        error == ErrorCode.None
                            ? LeaderOf(context, keys[i], partitions[located++])
                            : Failed(keys[i], error)
                    )
            );
        foreach (var row in rows)
            context.RecordError(row.ErrorCode);
        StaleMetadata.CloseIfClientIsStuck(cluster, time, context, rows.Select(static row => row.ErrorCode));
        return ResponseOf(context, rows);
    }

    protected override FindCoordinatorResponse BuildErrorResponse(
        RequestContext context,
        FindCoordinatorRequest request,
        ErrorCode error
    ) => ResponseOf(context, [.. KeysOf(context, request).Select(key => Failed(key, error))]);

    private static List<string> KeysOf(RequestContext context, FindCoordinatorRequest request) =>
        context.Version >= SeveralKeysFromVersion ? request.CoordinatorKeys : [request.Key];

    private static FindCoordinatorResponse ResponseOf(
        RequestContext context,
        List<FindCoordinatorResponse.Coordinator> rows
    )
    {
        if (context.Version >= SeveralKeysFromVersion)
            return new FindCoordinatorResponse { Coordinators = rows };
        var row = rows[0];
        return new FindCoordinatorResponse
        {
            ErrorCode = row.ErrorCode,
            ErrorMessage = row.ErrorMessage,
            NodeId = row.NodeId,
            Host = row.Host,
            Port = row.Port,
        };
    }

    private static FindCoordinatorResponse.Coordinator Failed(string key, ErrorCode error, string? message = null) =>
        new()
        {
            Key = key,
            ErrorCode = error,
            ErrorMessage = message ?? error.DefaultMessage(),
            NodeId = NodeId.None.Value,
            Host = "",
            Port = -1,
        };

    /// <summary>Validates and authorizes a key. Returns an error row, or null if the lookup may proceed.</summary>
    private FindCoordinatorResponse.Coordinator? Check(RequestContext context, sbyte keyType, string key) =>
        keyType switch
        {
            GroupKey when !authorizer.AllowsGroup(context, AclOperation.Describe, key) => Failed(
                key,
                ErrorCode.GroupAuthorizationFailed
            ),
            TransactionKey when !authorizer.Allows(context, AclOperation.Describe, AclResource.TransactionalId, key) =>
                Failed(key, ErrorCode.TransactionalIdAuthorizationFailed),
            GroupKey or TransactionKey => null,
            _ => Failed(key, ErrorCode.InvalidRequest),
        };

    private async Task<(IReadOnlyList<RaftGroupId> Partitions, ErrorCode Error)> LocateAsync(
        Coordinator coordinator,
        List<string> keys
    )
    {
        if (keys.Count == 0)
            return ([], ErrorCode.None);
        try
        {
            return await coordinator.LocateAsync(keys).WaitAsync(CreationTimeout, time);
        }
        catch (TimeoutException)
        {
            return ([], ErrorCode.CoordinatorNotAvailable);
        }
    }

    private FindCoordinatorResponse.Coordinator LeaderOf(RequestContext context, string key, RaftGroupId partition)
    {
        if (leadership.FindHint(partition, context.Client.Listener) is not { } hint)
            return Failed(key, ErrorCode.CoordinatorNotAvailable);
        return new FindCoordinatorResponse.Coordinator
        {
            Key = key,
            NodeId = hint.Known.Leader.Value,
            Host = hint.Endpoint.Host,
            Port = hint.Endpoint.Port,
        };
    }
}
