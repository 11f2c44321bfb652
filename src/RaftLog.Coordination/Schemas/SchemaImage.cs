using System.Collections.Immutable;

namespace RaftLog.Coordination.Schemas;

/// <summary>
/// The state of the schema registry. It is immutable, so requests can read it and compare schemas outside the
/// coordinator's shard. Replay accepts the keys in any order, because compaction keeps only each key's last record.
/// </summary>
public sealed record SchemaImage
{
    /// <summary>The version number that stands for the latest version.</summary>
    public const int Latest = -1;

    /// <summary>The estimated memory of a record and its index entries, without its strings.</summary>
    private const int EntryBytes = 512;

    internal static readonly SubjectSettings Defaults = new("BACKWARD", Mode: SubjectSettings.ReadWrite);

    /// <summary>The registry without any record.</summary>
    public static SchemaImage Empty { get; } = new();

    /// <summary>The highest id ever assigned.</summary>
    public int HighestId { get; private init; }

    /// <summary>The last restored backup whose missing ids were skipped; null for none.</summary>
    public string? History { get; private init; }

    /// <summary>The estimated memory that this image uses.</summary>
    public long Bytes { get; private init; }

    /// <summary>The schemas by id.</summary>
    public ImmutableDictionary<int, StoredSchema> Schemas { get; private init; } = [];

    /// <summary>The versions of each subject, including soft-deleted versions. No subject is empty.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedDictionary<int, StoredVersion>> Subjects
    {
        get;
        private init;
    } = ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, StoredVersion>>(StringComparer.Ordinal);

    private ImmutableDictionary<string, SubjectSettings> Settings { get; init; } = [];

    private MultiMap<Guid, int> IdsByFingerprint { get; init; } = new([]);

    private MultiMap<Guid, int> IdsByUuid { get; init; } = new([]);

    private MultiMap<int, SubjectVersion> Uses { get; init; } = new([]);

    private MultiMap<SubjectVersion, int> Referrers { get; init; } = new([]);

    /// <summary>Returns the image after a record.</summary>
    public SchemaImage Replay(SchemaRecord record) =>
        record switch
        {
            HighestIdRecord(var id, var history) => this with
            {
                HighestId = Math.Max(HighestId, id),
                History = history,
            },
            SchemaContentRecord(var id, var schema) => Change(id, Schemas.GetValueOrDefault(id), adds: false)
                .Change(id, schema, adds: true),
            SchemaVersionRecord(var key, var version) => Change(key, Find(key), adds: false)
                .Change(key, version, adds: true),
            SubjectSettingsRecord(var subject, var settings) => Change(
                    subject,
                    Settings.GetValueOrDefault(subject),
                    adds: false
                )
                .Change(subject, settings, adds: true),
        };

    /// <summary>Returns the settings of the subject itself, or the global settings for the empty subject.</summary>
    public SubjectSettings OwnSettings(string subject) => Settings.GetValueOrDefault(subject) ?? SubjectSettings.None;

    /// <summary>Lists each alias with the subject that it stands for.</summary>
    public IEnumerable<(string Alias, string Subject)> Aliases() =>
        from each in Settings
        where each.Key.Length > 0 && !string.IsNullOrEmpty(each.Value.Alias)
        select (each.Key, each.Value.Alias ?? "");

    /// <summary>Returns the settings that apply to a subject.</summary>
    public SubjectSettings EffectiveSettings(string subject)
    {
        var global = OwnSettings("").Or(Defaults);
        var settings = OwnSettings(subject).Or(global);
        return global.Mode == SubjectSettings.ReadOnlyOverride ? settings with { Mode = global.Mode } : settings;
    }

    /// <summary>Returns a version, even a soft-deleted one, or null.</summary>
    public StoredVersion? Find(SubjectVersion key) =>
        Subjects.GetValueOrDefault(key.Subject)?.GetValueOrDefault(key.Version);

    /// <summary>Lists a subject's versions in ascending order.</summary>
    public IEnumerable<SubjectVersion> VersionsOf(string subject, bool withDeleted = false) =>
        Subjects
            .GetValueOrDefault(subject)
            ?.Where(each => withDeleted || !each.Value.Deleted)
            .Select(each => new SubjectVersion(subject, each.Key))
        ?? [];

    /// <summary>Like <see cref="VersionsOf"/>, but throws if there is no version.</summary>
    public IEnumerable<SubjectVersion> RequireVersions(string subject, bool withDeleted) =>
        VersionsOf(subject, withDeleted).Any()
            ? VersionsOf(subject, withDeleted)
            : throw new RegistryException(RegistryError.SubjectNotFound, $"Subject '{subject}' not found.");

    /// <summary>Resolves a version number or <see cref="Latest"/>, and throws if there is no such version.</summary>
    public SubjectVersion RequireVersion(SubjectVersion key, bool withDeleted)
    {
        var versions = RequireVersions(key.Subject, withDeleted);
        return key.Version == Latest ? versions.Last()
            : Find(key) is { } found && (withDeleted || !found.Deleted) ? key
            : throw new RegistryException(RegistryError.VersionNotFound, $"Version {key.Version} not found.");
    }

    /// <summary>Returns the schema id of an existing version.</summary>
    public int IdOf(SubjectVersion key) => Find(key)?.Id ?? throw Lost(key);

    /// <summary>Returns the schema of an existing version.</summary>
    public StoredSchema SchemaOf(SubjectVersion key) => Schemas.GetValueOrDefault(IdOf(key)) ?? throw Lost(key);

    /// <summary>Lists the versions that have a schema id, in no particular order.</summary>
    public IEnumerable<SubjectVersion> UsesOf(int id, bool withDeleted) =>
        Uses[id].Where(key => withDeleted || Find(key) is { Deleted: false });

    /// <summary>Lists the versions whose schemas reference a version.</summary>
    public IEnumerable<SubjectVersion> ReferrersOf(SubjectVersion key, bool withDeleted) =>
        Referrers[key].SelectMany(id => UsesOf(id, withDeleted));

    /// <summary>Lists the ids with a GUID. Only an import can create more than one.</summary>
    public IEnumerable<int> IdsOf(Guid uuid) => IdsByUuid[uuid].Order();

    /// <summary>
    /// Lists the ids that have the same fingerprint and metadata as a schema. Their layouts may differ.
    /// </summary>
    public IEnumerable<int> IdsOf(StoredSchema schema) =>
        IdsByFingerprint[schema.Fingerprint].Where(id => Schemas[id].Metadata == schema.Metadata).Order();

    private static RegistryException Lost(SubjectVersion key) =>
        new(
            RegistryError.StoreError,
            $"The record of {key} is missing from the registry's topic. Import the schema again."
        );

    private long BytesAfter(bool adds, int entries, int chars) =>
        Bytes + ((adds ? 1 : -1) * ((entries * EntryBytes) + (chars * sizeof(char))));

    private SchemaImage Change(int id, StoredSchema? schema, bool adds) =>
        schema is null
            ? this
            : this with
            {
                HighestId = Math.Max(HighestId, id),
                Schemas = adds ? Schemas.Add(id, schema) : Schemas.Remove(id),
                IdsByFingerprint = IdsByFingerprint.Change(schema.Fingerprint, id, adds),
                IdsByUuid = IdsByUuid.Change(schema.Uuid, id, adds),
                Referrers = schema.References.Aggregate(Referrers, (map, each) =>
                    map.Change(new(each.Subject, each.Version), id, adds)
                ),
                Bytes = BytesAfter(
                    adds,
                    1 + schema.References.Count,
                    schema.Text.Length + (schema.Metadata?.Length ?? 0)
                ),
            };

    private SchemaImage Change(SubjectVersion key, StoredVersion? version, bool adds)
    {
        if (version is null)
            return this;
        var versions = Subjects.GetValueOrDefault(key.Subject) ?? ImmutableSortedDictionary<int, StoredVersion>.Empty;
        versions = adds ? versions.Add(key.Version, version) : versions.Remove(key.Version);
        return this with
        {
            Subjects = versions.IsEmpty ? Subjects.Remove(key.Subject) : Subjects.SetItem(key.Subject, versions),
            Uses = Uses.Change(version.Id, key, adds),
            Bytes = BytesAfter(adds, 1, key.Subject.Length),
        };
    }

    private SchemaImage Change(string subject, SubjectSettings? settings, bool adds) =>
        settings is null
            ? this
            : this with
            {
                Settings = adds ? Settings.Add(subject, settings) : Settings.Remove(subject),
                Bytes = BytesAfter(adds, 1, subject.Length),
            };

    private sealed class MultiMap<TKey, TValue>(ImmutableDictionary<TKey, ImmutableHashSet<TValue>> sets)
        where TKey : notnull
    {
        internal ImmutableHashSet<TValue> this[TKey key] => sets.GetValueOrDefault(key) ?? [];

        internal MultiMap<TKey, TValue> Change(TKey key, TValue value, bool adds)
        {
            var values = adds ? this[key].Add(value) : this[key].Remove(value);
            return new(values.IsEmpty ? sets.Remove(key) : sets.SetItem(key, values));
        }
    }
}
