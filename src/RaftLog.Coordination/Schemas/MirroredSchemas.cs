using static RaftLog.Coordination.Schemas.SchemaDecisions;

namespace RaftLog.Coordination.Schemas;

/// <summary>
/// The decisions by which a registry follows the registry of a mirror's source (ADR 0041). They ignore modes, and keep
/// one invariant: an id that this registry has ever served keeps its schema.
/// </summary>
public static class MirroredSchemas
{
    /// <summary>Returns the source that a subject is copied from, or null.</summary>
    public static string? SourceOf(SchemaImage image, string subject) =>
        image
            .Subjects.GetValueOrDefault(subject)
            ?.Values.Select(static each => each.Mirror)
            .LastOrDefault(static each => each is not null);

    /// <summary>Keeps this cluster's own registrations away from the ids that the source may assign.</summary>
    public static SchemaDecision<bool> ReserveIds(SchemaImage image, int sourceHighestId) =>
        new(Reserve(image, LastIdToReserve(sourceHighestId)), true);

    /// <summary>Stores a version of the source. The result is false if its references must be read again.</summary>
    /// <param name="image">The registry.</param>
    /// <param name="registration">Has the id and the version number.</param>
    /// <param name="source">The mirror's source.</param>
    /// <param name="isDeleted">True if the version is soft-deleted.</param>
    /// <exception cref="RegistryException">The id has another schema here.</exception>
    public static SchemaDecision<bool> Copy(SchemaImage image, Registration registration, string source, bool isDeleted)
    {
        if (ContentOf(image, registration) is not var (key, id, records))
            return new([], false);
        if (image.Find(key) is { } replaced && replaced.Id != id)
            records.AddRange(Archive(image, key, replaced.Id));
        var version = new StoredVersion(id, isDeleted, source);
        if (image.Find(key) != version)
            records.Add(new SchemaVersionRecord(key, version));
        return new(records, true);
    }

    /// <summary>
    /// Like <see cref="Copy"/>, for a subject that has moved here. It is not changed, but the id is kept.
    /// </summary>
    public static SchemaDecision<bool> CopyId(SchemaImage image, Registration registration)
    {
        if (ContentOf(image, registration) is not var (key, id, records))
            return new([], false);
        if (!image.UsesOf(id, withDeleted: true).Any())
            records.Add(new SchemaVersionRecord(ArchiveKeyOf(image, key.Subject, id), new(id, Deleted: true)));
        return new(records, true);
    }

    /// <summary>
    /// Replaces a config, and soft-deletes the versions that the source lacks. A former primary can have such versions
    /// of its own. The empty subject stands for the whole registry.
    /// </summary>
    /// <param name="image">The registry.</param>
    /// <param name="subject">The subject.</param>
    /// <param name="config">The source's config.</param>
    /// <param name="versions">The numbers of the source's versions, including soft-deleted ones.</param>
    /// <param name="source">The mirror's source.</param>
    /// <exception cref="RegistryException">All versions of the subject are this cluster's own.</exception>
    public static SchemaDecision<bool> Follow(
        SchemaImage image,
        string subject,
        SubjectSettings config,
        IReadOnlyCollection<int> versions,
        string source
    )
    {
        if (image.Subjects.ContainsKey(subject) && SourceOf(image, subject) is null)
            throw NotPermitted($"This cluster has its own subject '{subject}'.");
        var removed =
            from key in image.VersionsOf(subject)
            where (image.Find(key)?.Mirror ?? source) == source && !versions.Contains(key.Version)
            select new SchemaVersionRecord(key, new(image.IdOf(key), Deleted: true, source));
        var settings = config with { Mode = image.OwnSettings(subject).Mode };
        return new([.. removed, .. Store(image, subject, settings).Records], true);
    }

    /// <summary>Soft-deletes the copied subjects that the source has deleted permanently.</summary>
    public static SchemaDecision<bool> RemoveSubjects(SchemaImage image, Predicate<string> isGone, string source) =>
        new(
            [
                .. from subject in image.Subjects.Keys
                where SourceOf(image, subject) == source && isGone(subject)
                from record in Follow(image, subject, SubjectSettings.None, [], source).Records
                select record,
            ],
            true
        );

    /// <summary>Guards the decision for a source that may have lost schemas instead of deleting them.</summary>
    /// <exception cref="RegistryException">The decision soft-deletes a version, or drops a config.</exception>
    public static SchemaDecision<bool> RejectRemovals(SchemaImage image, SchemaDecision<bool> decision)
    {
        var removed = decision
            .Records.Select(record =>
                record switch
                {
                    SchemaVersionRecord(var key, { Deleted: true }) when image.Find(key) is { Deleted: false } =>
                        $"{key}",
                    SubjectSettingsRecord("", var settings) when settings is null || ResetsLevel(settings) =>
                        "the global config",
                    SubjectSettingsRecord(var subject, null) => $"the config of subject '{subject}'",
                    _ => null,
                }
            )
            .OfType<string>()
            .ToList();
        return removed is [var first, .. var others]
            ? throw new RegistryException(
                RegistryError.SubjectNotSoftDeleted,
                $"The source lacks these versions or configs: {first}{(others.Count > 0 ? $", and {others.Count} more" : "")}."
            )
            : decision;

        // A registry reports the default level if it has none.
        bool ResetsLevel(SubjectSettings settings) =>
            settings.Compatibility == SchemaImage.Defaults.Compatibility
            && (image.OwnSettings("").Compatibility ?? settings.Compatibility) != settings.Compatibility;
    }

    /// <summary>
    /// Returns the records that store the schema under its id; null if its references must be read again.
    /// </summary>
    private static (SubjectVersion Key, int Id, List<SchemaRecord> Records)? ContentOf(
        SchemaImage image,
        Registration registration
    )
    {
        if (registration is not { Id: > 0 and var id, Version: > 0 and var number })
            throw new RegistryException(RegistryError.InvalidSchema, "The id and the version must be positive.");
        if (!IsCurrent(image, registration))
            return null;
        var records = Reserve(image, id);
        if (!image.Schemas.ContainsKey(id))
            records.Add(new SchemaContentRecord(id, registration.Schema with { Layout = null }));
        else if (!EqualIds(image, registration, isImport: true).Contains(id))
            throw NotPermitted($"The id {id} belongs to a different schema in this cluster.");
        return (new(registration.Subject, number), id, records);
    }

    private static SubjectVersion ArchiveKeyOf(SchemaImage image, string subject, int id)
    {
        var key = SchemaArchive.KeyOf(subject, id);
        return image.Find(key) is { } other && other.Id != id
            ? throw NotPermitted($"The id {id} cannot be archived, because {key} has the id {other.Id}.")
            : key;
    }

    /// <summary>
    /// Moves a version to the <see cref="SchemaArchive"/>. A schema whose references are rewritten gets fingerprints of
    /// its own, because the same text with the old references now has another meaning.
    /// </summary>
    private static IEnumerable<SchemaRecord> Archive(SchemaImage image, SubjectVersion key, int id)
    {
        var archive = ArchiveKeyOf(image, key.Subject, id);
        var isReferenced = image.ReferrersOf(key, withDeleted: false).Any();
        yield return new SchemaVersionRecord(archive, new(id, Deleted: !isReferenced));
        foreach (var referrer in image.ReferrersOf(key, withDeleted: true).Select(image.IdOf).Distinct().Order())
        {
            var schema = image.Schemas[referrer];
            var references = schema.References.Select(each =>
                (each.Subject, each.Version) == (key.Subject, key.Version)
                    ? new(each.Name, archive.Subject, archive.Version)
                    : each
            );
            yield return new SchemaContentRecord(
                referrer,
                schema with
                {
                    References = [.. references],
                    Fingerprint = schema.Uuid,
                    NormalizedFingerprint = schema.Uuid,
                }
            );
        }
    }
}
