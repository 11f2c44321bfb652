using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Converts the quota record to and from its wire layout.</summary>
internal static class QuotaMapping
{
    private const sbyte User = 1;
    private const sbyte ClientId = 2;
    private const sbyte Address = 3;

    public static SetQuotasLayout ToLayout(SetQuotasRecord record)
    {
        var layout = new SetQuotasLayout
        {
            Changes =
            [
                .. record.Changes.Select(static change => new SetQuotasLayout.QuotaRow
                {
                    Name = change.Name,
                    IsSet = change.Value is not null,
                    Value = change.Value ?? 0,
                }),
            ],
        };
        Add(User, record.Entity.User);
        Add(ClientId, record.Entity.ClientId);
        Add(Address, record.Entity.Address);
        return layout;

        void Add(sbyte type, QuotaName? name)
        {
            if (name is { } part)
                layout.Entity.Add(new SetQuotasLayout.EntityPart { Kind = type, Name = part.Value });
        }
    }

    public static SetQuotasRecord FromLayout(SetQuotasLayout layout)
    {
        var entity = new QuotaEntity(Find(User), Find(ClientId), Find(Address));
        if (entity.Parts == 0 || entity.Parts != layout.Entity.Count)
            throw MetadataFormatException.Inconsistent("invalid quota entity");
        return new(
            entity,
            [.. layout.Changes.Select(static row => new QuotaChange(row.Name, row.IsSet ? row.Value : null))]
        );

        QuotaName? Find(sbyte kind) =>
            layout.Entity.Find(part => part.Kind == kind) is { } found ? new QuotaName(found.Name) : null;
    }
}
