namespace RaftLog.Client.Admin;

/// <summary>Implements the quota operations of <see cref="AdminClient"/> (KIP-546).</summary>
internal sealed class QuotaAdmin(AdminCalls calls)
{
    private const string User = "user";
    private const string ClientId = "client-id";
    private const string Address = "ip";

    internal async Task<IEnumerable<QuotaListing>> ListAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(
                calls.NewDeadline("Listing quotas"),
                new DescribeClientQuotasRequest(),
                static r => AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
                ct
            )
            .ConfigureAwait(false);
        return (response.Entries ?? [])
            .Select(ListingOf)
            .OrderBy(static q => q.Entity.Address?.ToString(), StringComparer.Ordinal)
            .ThenBy(static q => q.Entity.User?.ToString(), StringComparer.Ordinal)
            .ThenBy(static q => q.Entity.ClientId?.ToString(), StringComparer.Ordinal);
    }

    internal Task AlterAsync(
        QuotaEntity entity,
        IReadOnlyDictionary<string, double?> changes,
        CancellationToken ct,
        bool validateOnly = false
    )
    {
        var row = new AlterClientQuotasRequest.EntryData
        {
            Ops =
            [
                .. changes.Select(static c => new AlterClientQuotasRequest.OpData
                {
                    Key = c.Key,
                    Value = c.Value ?? 0,
                    Remove = c.Value is null,
                }),
            ],
        };
        foreach (
            var (type, name) in new[] { (User, entity.User), (ClientId, entity.ClientId), (Address, entity.Address) }
        )
        {
            if (name is not null)
                row.Entity.Add(new AlterClientQuotasRequest.EntityData { EntityType = type, EntityName = name.Value });
        }

        return calls.RequestAnyAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(
            calls.NewDeadline("Changing quotas"),
            new AlterClientQuotasRequest { Entries = [row], ValidateOnly = validateOnly },
            static (response, _) =>
                AdminCalls.FirstProblem(response.Entries.Select(static e => (e.ErrorCode, e.ErrorMessage))),
            ct
        );
    }

    private static QuotaListing ListingOf(DescribeClientQuotasResponse.EntryData entry)
    {
        var quotas = new Dictionary<string, double>();
        foreach (var quota in entry.Values)
            quotas[quota.Key] = quota.Value;
        return new QuotaListing
        {
            Entity = new QuotaEntity
            {
                User = Find(User),
                ClientId = Find(ClientId),
                Address = Find(Address),
            },
            Quotas = quotas,
        };

        QuotaName? Find(string type) =>
            entry.Entity.Find(e => e.EntityType == type) switch
            {
                null => null,
                { EntityName: { Length: > 0 } name } => new QuotaName(name),
                _ => QuotaName.Default,
            };
    }
}
