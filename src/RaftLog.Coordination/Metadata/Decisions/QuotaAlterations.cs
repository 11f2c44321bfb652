using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Sets and removes client quotas.</summary>
internal static class QuotaAlterations
{
    /// <summary>Returns one result per entity, in request order. Each entity is altered atomically.</summary>
    public static Decision<ImmutableArray<QuotaAlterationResult>> Decide(
        MetadataImage image,
        ImmutableArray<QuotaAlteration> alterations,
        bool validateOnly
    )
    {
        var results = ImmutableArray.CreateBuilder<QuotaAlterationResult>();
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        foreach (var rows in alterations.GroupBy(static row => row.Entity))
        {
            var (error, message) = Check([.. rows]);
            results.Add(new(rows.Key, error, message));
            if (error == ErrorCode.None && RecordOf(image, rows.Single()) is { } record)
                records.Add(record);
        }

        return new(validateOnly ? [] : records.ToImmutable(), results.ToImmutable());
    }

    /// <summary>Returns a record with the quotas that actually change; null if none do.</summary>
    private static SetQuotasRecord? RecordOf(MetadataImage image, QuotaAlteration row)
    {
        var quotas = image.Quotas.GetValueOrDefault(row.Entity, MetadataImage.NoQuotas);
        ImmutableArray<QuotaChange> changes =
        [
            .. row.Changes.Where(change =>
                quotas.TryGetValue(change.Name, out var value) ? change.Value != value : change.Value is not null
            ),
        ];
        return changes.IsEmpty ? null : new(row.Entity, changes);
    }

    private static (ErrorCode Error, string? Message) Check(ImmutableArray<QuotaAlteration> rows)
    {
        if (rows[0].Entity.Parts == 0)
            return (ErrorCode.InvalidRequest, "Invalid empty client quota entity");
        var isRepeated =
            rows.Length > 1 || rows[0].Changes.DistinctBy(static change => change.Name).Count() < rows[0].Changes.Count;
        if (isRepeated)
            return (ErrorCode.InvalidRequest, $"Ignoring duplicate entity {Describe(rows[0].Entity)}");
        var text = rows[0]
            .Changes.Select(change => Check(rows[0].Entity, change))
            .FirstOrDefault(static problem => problem is not null);
        return text is null ? default : (ErrorCode.InvalidRequest, text);
    }

    /// <summary>Validates a quota change. Returns the error message, or null.</summary>
    private static string? Check(QuotaEntity entity, QuotaChange change)
    {
        // A removal is valid for any name, even if the quota does not exist.
        if (change.Value is not { } value)
            return null;
        var (name, isOfAddress) = (change.Name, entity.Address is not null);
        switch (name)
        {
            case QuotaKeys.RequestPercentage or QuotaKeys.ControllerMutationRate when !isOfAddress:
                return IsPositive(value) ? null : TooSmall(name);
            case QuotaKeys.ProducerByteRate or QuotaKeys.ConsumerByteRate when !isOfAddress:
                return CheckInteger(name, value, long.MaxValue, "a LONG");
            case QuotaKeys.ConnectionCreationRate when isOfAddress:
                return CheckInteger(name, value, int.MaxValue, "an INT");
            default:
                return $"Invalid configuration key {name}";
        }
    }

    private static string? CheckInteger(string name, double value, double max, string type)
    {
        if (!IsPositive(value))
            return TooSmall(name);
        if (value > max)
            return $"Proposed value for {name} is too large for {type}.";
        return value % 1 > 1e-6 ? $"{name} cannot be a fractional value." : null;
    }

    private static bool IsPositive(double value) => value > 0;

    private static string TooSmall(string name) => $"Quota {name} must be greater than 0";

    /// <summary>Formats the entity as in Kafka's error messages.</summary>
    private static string Describe(QuotaEntity entity)
    {
        (string Type, QuotaName? Name)[] parts =
        [
            ("client-id", entity.ClientId),
            ("ip", entity.Address),
            ("user", entity.User),
        ];
        var named = parts
            .Where(static part => part.Name is not null)
            .Select(static part => $"{part.Type}={part.Name?.Value ?? "null"}");
        return $"ClientQuotaEntity(entries={{{string.Join(", ", named)}}})";
    }
}
