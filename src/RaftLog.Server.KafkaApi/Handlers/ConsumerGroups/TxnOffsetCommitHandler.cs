using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Handlers.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>TxnOffsetCommit (key 28), versions 0-5.</summary>
/// <remarks>
/// v2 adds leader epochs; v3 is flexible, and identifies the consumer for fencing (KIP-447); v4 adds
/// TRANSACTION_ABORTABLE; v5 adds the group's offsets partition to the transaction, replacing AddOffsetsToTxn
/// (KIP-890). Divergences from Kafka: none.
/// </remarks>
internal sealed class TxnOffsetCommitHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator groups,
    TransactionService transactions
) : GroupHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(groups)
{
    private const short AddsPartitionFromVersion = 5;

    protected override void Handle(RequestContext context, TxnOffsetCommitRequest request)
    {
        if (Check(context, request) is var error and not ErrorCode.None)
        {
            Deny(context, request, error);
            return;
        }

        var commit = new FilteredOffsetCommit(authorizer, cluster, context, CommitOf(request), hasTopicIds: false);
        if (commit.Accepted.Topics.Count == 0)
        {
            Respond(context, ResponseOf(commit.Merge(null)));
            return;
        }

        var call = new Commit(this, transactions, context, request, commit);
        context.SetPendingWork(call);
        Groups.Post(request.GroupId, call);
    }

    protected override TxnOffsetCommitResponse BuildErrorResponse(
        RequestContext context,
        TxnOffsetCommitRequest request,
        ErrorCode error
    ) => ResponseOf(FilteredOffsetCommit.ErrorResponse(CommitOf(request), error));

    protected override ErrorCode ErrorOf(TxnOffsetCommitResponse response) =>
        response
            .Topics.SelectMany(static topic => topic.Partitions)
            .FirstOrDefault(static row => row.ErrorCode != ErrorCode.None)
            ?.ErrorCode
        ?? ErrorCode.None;

    private static OffsetCommitRequest CommitOf(TxnOffsetCommitRequest request) =>
        new()
        {
            GroupId = request.GroupId,
            GenerationIdOrMemberEpoch = request.GenerationId,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            Topics = request.Topics.ConvertAll(static topic => new OffsetCommitRequest.Topic
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(static row => new OffsetCommitRequest.Partition
                {
                    PartitionIndex = row.PartitionIndex,
                    CommittedOffset = row.CommittedOffset,
                    CommittedLeaderEpoch = row.CommittedLeaderEpoch,
                    CommittedMetadata = row.CommittedMetadata,
                }),
            }),
        };

    private static TxnOffsetCommitResponse ResponseOf(OffsetCommitResponse response) =>
        new()
        {
            Topics = response.Topics.ConvertAll(static topic => new TxnOffsetCommitResponse.Topic
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(static row => new TxnOffsetCommitResponse.Partition
                {
                    PartitionIndex = row.PartitionIndex,
                    ErrorCode = row.ErrorCode,
                }),
            }),
        };

    private ErrorCode Check(RequestContext context, TxnOffsetCommitRequest request)
    {
        if (!Producers.MayUseTransactionalId(authorizer, context, request.TransactionalId))
            return ErrorCode.TransactionalIdAuthorizationFailed;
        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
            return ErrorCode.GroupAuthorizationFailed;
        return request.GroupId.Length == 0 ? ErrorCode.InvalidGroupId : ErrorCode.None;
    }

    private sealed class Commit(
        TxnOffsetCommitHandler handler,
        TransactionService transactions,
        RequestContext context,
        TxnOffsetCommitRequest request,
        FilteredOffsetCommit commit
    ) : TransactionalCommit(request.TransactionalId, request.ProducerId, request.ProducerEpoch), IPendingWork
    {
        internal override OffsetCommitRequest Offsets => commit.Accepted;

        public void Abandon()
        {
            // The offsets commit or abort with their transaction, whether or not the producer gets this response.
        }

        public void CompleteEarly() => Fail(ErrorCode.NotCoordinator);

        internal override Task<ErrorCode> VerifyAsync(TopicPartition partition) =>
            transactions.JoinAsync(
                TransactionalId,
                ProducerId,
                ProducerEpoch,
                [partition],
                adds: context.Version >= AddsPartitionFromVersion
            );

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideTransactionalCommit(GroupCallers.Caller(this, context), Offsets, now);

        internal override void Respond(object response) =>
            handler.Respond(context, ResponseOf(commit.Merge((OffsetCommitResponse)response)));

        internal override void Fail(ErrorCode error)
        {
            if (!context.IsCompleted)
                Respond(FilteredOffsetCommit.ErrorResponse(commit.Accepted, error));
        }
    }
}
