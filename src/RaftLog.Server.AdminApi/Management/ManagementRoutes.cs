using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>The routes of the handlers in this folder.</summary>
internal static class ManagementRoutes
{
    private const string Reassignment = "topics/{topic}/partitions/{partition}/reassignment";

    internal static ApiRoute[] Build(ApiJson json) =>
        [.. TopicsAndGroups(json), .. Security(json), .. TransactionsAndReassignments(json)];

    private static ApiRoute[] TopicsAndGroups(ApiJson json) =>
        [
            ApiRoute.Post(
                "topics/{topic}/configs",
                "alterTopicConfigs",
                "Sets or resets a topic's configs",
                json.ConfigUpdate,
                json.ChangeReceipt,
                TopicChanges.AlterConfigsAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/partitions",
                "addPartitions",
                "Increases a topic's partition count",
                json.PartitionIncrease,
                json.ChangeReceipt,
                TopicChanges.AddPartitionsAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/trim",
                "trimTopic",
                "Permanently deletes a topic's oldest records, or previews the deletion",
                json.RecordDeletion,
                json.TrimEffect,
                TopicTrimmer.TrimAsync
            ),
            ApiRoute.Delete(
                "topics/{topic}",
                "deleteTopic",
                "Permanently deletes a topic",
                TopicChanges.DeleteAsync,
                TopicChanges.TopicId
            ),
            ApiRoute.Delete("groups/{group}", "deleteGroup", "Deletes an empty group", GroupChanges.DeleteAsync),
            ApiRoute.Delete(
                "groups/{group}/offsets/{topic}",
                "deleteOffsets",
                "Deletes a group's offsets in one topic",
                GroupChanges.DeleteOffsetsAsync
            ),
        ];

    private static ApiRoute[] Security(ApiJson json) =>
        [
            ApiRoute.Get(
                "users",
                "listUsers",
                "Lists SCRAM users",
                json.PageScramUser,
                UserResource.ListAsync,
                UserResource.Parameters
            ),
            ApiRoute.Post(
                "users",
                "createUser",
                "Creates a user",
                json.NewUser,
                json.ChangeReceipt,
                UserResource.CreateAsync
            ),
            ApiRoute.Post(
                "users/{user}/password",
                "setPassword",
                "Changes a user's password",
                json.NewPassword,
                json.ChangeReceipt,
                UserResource.SetPasswordAsync
            ),
            ApiRoute.Delete("users/{user}", "deleteUser", "Deletes a user's credentials", UserResource.DeleteAsync),
            ApiRoute.Get(
                "acls",
                "listAcls",
                "Lists ACLs",
                json.AclPage,
                AclBindingResource.ListAsync,
                AclBindingResource.Parameters
            ),
            ApiRoute.Post(
                "acls",
                "createAcls",
                "Creates ACLs",
                json.AclBatch,
                json.ChangeReceipt,
                AclBindingResource.CreateAsync
            ),
            ApiRoute.Post(
                "acls/delete",
                "deleteAcls",
                "Deletes exactly the given ACLs",
                json.AclBatch,
                json.ChangeReceipt,
                AclBindingResource.DeleteAsync
            ),
            ApiRoute.Get(
                "quotas",
                "listQuotas",
                "Lists client quotas",
                json.PageEntityQuotas,
                QuotaResource.ListAsync,
                QuotaResource.Parameters
            ),
            ApiRoute.Post(
                "quotas",
                "alterQuotas",
                "Sets or removes an entity's quotas",
                json.QuotaUpdate,
                json.ChangeReceipt,
                QuotaResource.AlterAsync
            ),
        ];

    private static ApiRoute[] TransactionsAndReassignments(ApiJson json) =>
        [
            ApiRoute.Get(
                "transactions",
                "listTransactions",
                "Lists transactional ids, open transactions first",
                json.PageTransactionSummary,
                TransactionResource.ListAsync,
                TransactionResource.Parameters
            ),
            ApiRoute.Post(
                "transactions/{transactionalId}/abort",
                "abortTransaction",
                "Aborts an ongoing transaction, and fences its producer",
                json.TransactionAbort,
                json.ChangeReceipt,
                TransactionResource.AbortAsync
            ),
            ApiRoute.Get(
                "reassignments",
                "listReassignments",
                "Lists partition reassignments with their progress",
                json.PageOngoingReassignment,
                ReassignmentResource.ListAsync,
                ReassignmentResource.Parameters
            ),
            ApiRoute.Post(
                Reassignment,
                "reassignPartition",
                "Starts a partition reassignment",
                json.NewReassignment,
                json.ChangeReceipt,
                ReassignmentResource.StartAsync
            ),
            ApiRoute.Delete(
                Reassignment,
                "cancelReassignment",
                "Cancels a partition reassignment",
                ReassignmentResource.CancelAsync
            ),
        ];
}
