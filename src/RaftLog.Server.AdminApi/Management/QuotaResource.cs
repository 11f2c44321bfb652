using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.KafkaApi.Handlers.Admin;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Handles the <c>quotas</c> routes.</summary>
internal static class QuotaResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "quotas",
                "listQuotas",
                "Lists client quotas",
                json.PageEntityQuotas,
                ListAsync,
                Paging.Search,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post(
                "quotas",
                "alterQuotas",
                "Sets or removes an entity's quotas",
                json.QuotaUpdate,
                json.ChangeReceipt,
                AlterAsync
            ),
        ];

    private static Task<Page<EntityQuotas>> ListAsync(ApiRequest request)
    {
        request.Caller.RequireOnCluster(ApiKey.DescribeClientQuotas, AclOperation.DescribeConfigs);
        var search = request.Text(Paging.Search);
        var quotas = request
            .Image.Quotas
            // Kafka's protocol can store an infinite limit, which limits nothing and is not a JSON number.
            .Select(static row => new EntityQuotas(
                [.. QuotaEntities.PartsOf(row.Key).Select(static part => new QuotaEntityPart(part.Type, part.Name))],
                row.Value.Where(static quota => double.IsFinite(quota.Value)).ToDictionary()
            ))
            .Where(row => row.Entity.Any(part => Paging.MatchesSearch(search, part.Name ?? "default")));
        return Task.FromResult(
            MetadataLists.PageOf(request, quotas, static row =>
                string.Join('\0', row.Entity.Select(static part => $"{part.Type} {part.Name}"))
            )
        );
    }

    private static async Task<ChangeReceipt> AlterAsync(ApiRequest request, QuotaUpdate update)
    {
        request.Caller.RequireOnCluster(ApiKey.AlterClientQuotas, AclOperation.AlterConfigs);
        ManagementSteps.RejectNulls(update.Entity, "entity");
        ManagementSteps.Validate(update.Set, update.Delete);
        var entry = new AlterClientQuotasRequest.EntryData();
        foreach (var (type, name) in update.Entity)
        {
            if (update.Set is { Count: > 0 } && AccessRules.ProblemWithQuotaEntity(type, name) is { } problem)
                throw ApiException.Invalid(problem);
            entry.Entity.Add(new() { EntityType = type, EntityName = name });
        }

        foreach (var (key, value) in update.Set?.AsEnumerable() ?? [])
            entry.Ops.Add(new() { Key = key, Value = value });
        foreach (var key in update.Delete ?? [])
            entry.Ops.Add(new() { Key = key, Remove = true });
        var response = await ManagementSteps.SendToControllerAsync<AlterClientQuotasResponse>(
            request,
            new AlterClientQuotasRequest { Entries = [entry], ValidateOnly = update.DryRun },
            version: 1,
            string.Join(", ", update.Entity.Select(static part => $"{part.Type} {part.Name ?? "(default)"}"))
        );
        var result = response.Entries[0];
        return ManagementSteps.ReceiptOf(
            result.ErrorCode,
            "The quotas cannot be changed",
            result.ErrorMessage,
            update.DryRun
        );
    }
}
