using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The controller's decisions for the <see cref="Lineage"/>.</summary>
public static class LineageDecisions
{
    /// <summary>Adds a random id to an accepted registration.</summary>
    public static Decision<MetadataResult> Extend(
        MetadataImage image,
        Decision<MetadataResult> registration,
        long id
    ) => registration.Result.Succeeded ? WithId(image, registration, id) : registration;

    /// <summary>Adds a random id to any decision that raises the format level of a formed cluster.</summary>
    public static Decision<TResult> ExtendOnRaise<TResult>(
        MetadataImage image,
        Decision<TResult> decision,
        Func<long> newId
    ) =>
        image.FormatLevel > 0 && decision.Records.Any(static record => record is FormatLevelRecord)
            ? WithId(image, decision, newId())
            : decision;

    private static Decision<TResult> WithId<TResult>(MetadataImage image, Decision<TResult> decision, long id) =>
        decision with
        {
            Records = [.. decision.Records, new ExtendLineageRecord(new(image.Lineage.Length + 1, [id]))],
        };
}
