using RaftLog.Coordination.Metadata;

namespace RaftLog.Coordination.Schemas;

/// <summary>The records of a change to the registry, and its result.</summary>
public sealed record SchemaDecision<T>(IReadOnlyList<SchemaRecord> Records, T Result);

/// <summary>A parsed schema that has passed its compatibility check.</summary>
/// <param name="CheckedAgainst">The image from which the references and the earlier versions were read.</param>
/// <param name="Id">The id to import; null to assign one.</param>
/// <param name="Version">The version to import or to expect; null to assign one.</param>
/// <param name="History">See <see cref="SchemaDecisions.HistoryOf"/>.</param>
/// <param name="NowMs">The time, in Unix ms.</param>
public sealed record Registration(
    string Subject,
    StoredSchema Schema,
    SchemaImage CheckedAgainst,
    int? Id = null,
    int? Version = null,
    string? History = null,
    long NowMs = 0
)
{
    /// <summary>The ids that have no stored layout, but whose text has the layout of <see cref="Schema"/>.</summary>
    public IReadOnlyCollection<int> IdsWithSameLayout { get; init; } = [];

    /// <inheritdoc cref="MetadataImage.RecentSchemaIds"/>
    public IReadOnlyList<RecentSchemaId> RecentIds { get; init; } = [];

    /// <summary>Returns the entry of <see cref="RecentIds"/> for this registration.</summary>
    public RecentSchemaId AssignedAs(int id) => new(id, Schema.Uuid, Schema.Layout ?? Guid.Empty, History ?? "");
}

/// <summary>
/// The registry's decisions (ADR 0009). Each throws <see cref="RegistryException"/> to reject a change. A large
/// decision can span batches, so the records are ordered such that every prefix leaves each version with its schema.
/// </summary>
public static class SchemaDecisions
{
    /// <summary>The number of ids to skip if the clock is not ahead of the highest id.</summary>
    private const long RestoreIdGap = 100_000;

    /// <summary>The number of ids to reserve above the highest of a registry that is copied.</summary>
    private const int CopyIdGap = 200_000;

    /// <summary>The start of 2026, in Unix seconds.</summary>
    private const long IdEpochSeconds = 1_767_225_600;

    /// <summary>
    /// Returns a text that changes whenever the registry may have lost registrations; null if it never has. Records and
    /// the caches of clients may still have the lost ids, so the next registration skips them.
    /// </summary>
    public static string? HistoryOf(MetadataImage metadata)
    {
        var branch = metadata.TopicsByName.GetValueOrDefault(TopicNames.Schemas)?.Branches.GetValueOrDefault(0);
        return branch is null && metadata.RecoveryId == Guid.Empty
            ? metadata.Backup?.RestoredFrom
            : $"{metadata.Backup?.RestoredFrom}/{metadata.RecoveryId:N}/{branch?.Id:N}";
    }

    /// <summary>Returns the new version and the image with it, or null if the check must be repeated.</summary>
    public static SchemaDecision<(SubjectVersion Key, SchemaImage Image)?> Register(
        SchemaImage image,
        Registration registration
    )
    {
        if (!IsCurrent(image, registration))
            return new([], null);
        var (subject, schema) = (registration.Subject, registration.Schema);
        var isImport = RequireWritable(image, subject) == SubjectSettings.Import;
        if (isImport != registration.Id is not null)
            throw NotPermitted(
                isImport
                    ? $"Subject '{subject}' is in IMPORT mode, so the request needs an id."
                    : $"Subject '{subject}' is not in IMPORT mode, so the request cannot choose an id."
            );

        var equal = EqualIds(image, registration, isImport);
        var lostId = isImport || equal.Count > 0 ? null : FindLostId(image, registration);
        var history = isImport || lostId is not null ? image.History : registration.History;
        var lastUsed = history == image.History ? image.HighestId : SkipLostIds(image.HighestId, registration.NowMs);
        var id = registration.Id ?? lostId ?? (equal.Count > 0 ? equal[0] : Next(lastUsed, "id"));
        if (image.Schemas.ContainsKey(id) && !equal.Contains(id))
            throw NotPermitted($"The id {id} belongs to a different schema, and cannot be overwritten.");
        var last = image.VersionsOf(subject, withDeleted: true).LastOrDefault().Version;
        var key = new SubjectVersion(subject, registration.Version ?? Next(last, "version"));
        if (!isImport && key.Version - 1 != last)
            throw new RegistryException(
                RegistryError.InvalidSchema,
                $"Version {key.Version} does not follow version {last} of subject '{subject}'."
            );
        if (image.Find(key) is { } existing && existing.Id != id)
            throw NotPermitted($"The id of {key} is {existing.Id}, and cannot be overwritten.");

        List<SchemaRecord> records = id > image.HighestId ? [new HighestIdRecord(id, history)] : [];
        if (!image.Schemas.ContainsKey(id))
            records.Add(new SchemaContentRecord(id, isImport ? schema with { Layout = null } : schema));
        records.Add(new SchemaVersionRecord(key, new(id)));
        return new(records, (key, records.Aggregate(image, static (before, record) => before.Replay(record))));
    }

    /// <summary>
    /// Returns the last id to reserve for a source. The source can assign such ids after the last copy, and mirrored
    /// records and the caches of clients then have them. The gap leaves ids for new schemas.
    /// </summary>
    public static int LastIdToReserve(int sourceHighestId) =>
        sourceHighestId < int.MaxValue - (2 * CopyIdGap) ? sourceHighestId + CopyIdGap : sourceHighestId;

    /// <summary>Makes later registrations get higher ids than <paramref name="id"/>. Returns the highest id.</summary>
    public static SchemaDecision<int> ReserveIds(SchemaImage image, int id) =>
        RequireWritable(image, "") != SubjectSettings.Import
            ? throw NotPermitted("The registry is not in IMPORT mode, so the request cannot reserve ids.")
            : new(Reserve(image, id), Math.Max(id, image.HighestId));

    /// <summary>Deletes a subject's versions and settings, and returns the version numbers.</summary>
    public static SchemaDecision<int[]> DeleteSubject(SchemaImage image, string subject, bool isPermanent)
    {
        var all = image.RequireVersions(subject, withDeleted: true);
        var live = image.VersionsOf(subject).ToList();
        if (isPermanent && live.Count > 0)
            throw new RegistryException(
                RegistryError.SubjectNotSoftDeleted,
                $"Subject '{subject}' was not deleted first. Soft-delete it before deleting it permanently."
            );
        if (!isPermanent && live.Count == 0)
            throw new RegistryException(
                RegistryError.SubjectSoftDeleted,
                $"Subject '{subject}' was soft deleted. Add permanent=true to delete it permanently."
            );
        return Delete(image, subject, [.. isPermanent ? all : live], isPermanent);
    }

    /// <summary>Deletes one version, and returns its number.</summary>
    public static SchemaDecision<int[]> DeleteVersion(SchemaImage image, SubjectVersion requested, bool isPermanent)
    {
        var key = image.RequireVersion(requested, withDeleted: isPermanent || requested.Version != SchemaImage.Latest);
        return (isPermanent, image.Find(key)?.Deleted) switch
        {
            (true, false) => throw new RegistryException(
                RegistryError.VersionNotSoftDeleted,
                $"Subject '{key.Subject}' Version {key.Version} was not deleted first. Soft-delete it before deleting it permanently."
            ),
            (false, true) => throw new RegistryException(
                RegistryError.VersionSoftDeleted,
                $"Subject '{key.Subject}' Version {key.Version} was soft deleted. Add permanent=true to delete it permanently."
            ),
            _ => Delete(image, key.Subject, [key], isPermanent),
        };
    }

    /// <summary>Merges a config, or removes it if it is null. Returns the previous effective settings.</summary>
    public static SchemaDecision<SubjectSettings> SetConfig(SchemaImage image, string subject, SubjectSettings? config)
    {
        RequireWritable(image, subject);
        var own = image.OwnSettings(subject);
        return Store(image, subject, config?.Or(own) ?? new(Mode: own.Mode));
    }

    /// <summary>Sets a mode, or removes it if it is null. Returns the previous effective settings.</summary>
    public static SchemaDecision<SubjectSettings> SetMode(
        SchemaImage image,
        string subject,
        string? mode,
        bool isForced
    )
    {
        var affected = subject.Length == 0 ? image.Subjects.Keys : [subject];
        if (
            mode == SubjectSettings.Import
            && !isForced
            && image.EffectiveSettings(subject).Mode != mode
            && affected.Any(each => image.VersionsOf(each).Any())
        )
            throw NotPermitted("Cannot import, because there are existing subjects. Delete them, or add force=true.");
        return Store(image, subject, image.OwnSettings(subject) with { Mode = mode });
    }

    /// <summary>Returns the subject's mode, and throws if it is read-only.</summary>
    public static string? RequireWritable(SchemaImage image, string subject) =>
        image.EffectiveSettings(subject).Mode
            is var mode
                and not (SubjectSettings.ReadOnly or SubjectSettings.ReadOnlyOverride)
            ? mode
            : throw NotPermitted(
                $"{(subject.Length == 0 ? "The registry" : $"Subject '{subject}'")} is in read-only mode. Set the mode to READWRITE first."
            );

    internal static List<SchemaRecord> Reserve(SchemaImage image, int id) =>
        id > image.HighestId ? [new HighestIdRecord(id, image.History)] : [];

    /// <summary>
    /// Lists the ids of a registration's schema. Release 0.2.0 could change the layout of an imported text, which must
    /// not prevent a repeated import.
    /// </summary>
    internal static List<int> EqualIds(SchemaImage image, Registration registration, bool isImport) =>
        registration.Id is { } chosen
        && image.Schemas.TryGetValue(chosen, out var stored)
        && SchemaArchive.HaveSameMeaning(image, stored, registration.Schema)
            ? [chosen]
            :
            [
                .. image
                    .IdsOf(registration.Schema)
                    .Where(id =>
                        image.Schemas[id].Layout == registration.Schema.Layout
                        || registration.IdsWithSameLayout.Contains(id)
                        || (isImport && image.Schemas[id].Layout is null)
                    ),
            ];

    /// <summary>Returns the id that the schema had before a recovery, if that id is unused now.</summary>
    private static int? FindLostId(SchemaImage image, Registration registration)
    {
        var wanted = registration.AssignedAs(id: 0);
        return
            registration.RecentIds.LastOrDefault(each => (each.Uuid, each.Layout) == (wanted.Uuid, wanted.Layout))
                is { } last
            && last.History != wanted.History
            && !image.Schemas.ContainsKey(last.Id)
            ? last.Id
            : null;
    }

    /// <summary>Unchanged parts of an image are shared, so reference equality serves as their revision.</summary>
    internal static bool IsCurrent(SchemaImage image, Registration registration)
    {
        var (subject, old) = (registration.Subject, registration.CheckedAgainst);
        return ReferenceEquals(image.Subjects.GetValueOrDefault(subject), old.Subjects.GetValueOrDefault(subject))
            && image.EffectiveSettings(subject) == old.EffectiveSettings(subject)
            && registration.Schema.References.All(each =>
                ReferenceEquals(image.Find(new(each.Subject, each.Version)), old.Find(new(each.Subject, each.Version)))
            );
    }

    private static SchemaDecision<int[]> Delete(
        SchemaImage image,
        string subject,
        HashSet<SubjectVersion> keys,
        bool isPermanent
    )
    {
        RequireWritable(image, subject);
        List<SchemaRecord> records = [];
        foreach (var key in keys.OrderByDescending(static key => key.Version))
        {
            // A soft-deleted schema can still be read by its id, so it still needs its references.
            if (
                image
                    .ReferrersOf(key, withDeleted: isPermanent)
                    .Where(each => !keys.Contains(each))
                    .Select(image.IdOf)
                    .FirstOrDefault()
                is > 0
                    and var referrer
            )
                throw new RegistryException(
                    RegistryError.ReferenceExists,
                    $"Schema {referrer} references {key}. Delete that schema {(isPermanent ? "permanently " : "")}first."
                );
            records.Add(new SchemaVersionRecord(key, isPermanent ? null : new(image.IdOf(key), Deleted: true)));
        }

        if (isPermanent)
            records.AddRange(
                keys.Select(image.IdOf)
                    .Distinct()
                    .Where(id => image.UsesOf(id, withDeleted: true).All(keys.Contains))
                    .Select(static id => new SchemaContentRecord(id, null))
            );
        else if (image.VersionsOf(subject).All(keys.Contains))
            records.AddRange(Store(image, subject, SubjectSettings.None).Records);
        return new(records, [.. keys.Select(static key => key.Version).Order()]);
    }

    internal static SchemaDecision<SubjectSettings> Store(
        SchemaImage image,
        string subject,
        SubjectSettings settings
    ) =>
        new(
            settings == image.OwnSettings(subject)
                ? []
                : [new SubjectSettingsRecord(subject, settings == SubjectSettings.None ? null : settings)],
            image.EffectiveSettings(subject)
        );

    /// <summary>
    /// Returns an id above all that were lost. Two restores of one backup have the same highest id, and know nothing of
    /// each other, so the result depends on the time. It suffices unless more ids were lost than seconds have passed
    /// since the previous skip.
    /// </summary>
    private static long SkipLostIds(int highestId, long nowMs)
    {
        var seconds = Math.Clamp((nowMs / 1000) - IdEpochSeconds, 0, int.MaxValue / 2);
        return highestId < seconds ? seconds : highestId + RestoreIdGap + (seconds % RestoreIdGap);
    }

    private static int Next(long last, string kind) =>
        last < int.MaxValue
            ? (int)last + 1
            : throw NotPermitted($"No {kind} is left after {last}, which was imported.");

    internal static RegistryException NotPermitted(string message) => new(RegistryError.OperationNotPermitted, message);
}
