namespace RaftLog.Coordination.Schemas;

/// <summary>A record of <c>__raftlog_schemas</c>. It supersedes the earlier records with the same key.</summary>
public closed record SchemaRecord;

/// <summary>The highest id ever assigned. It has its own key, so that it outlives deletion and compaction.</summary>
/// <param name="RestoredFrom">The last <see cref="SchemaDecisions.HistoryOf"/> whose lost ids were skipped.</param>
public sealed record HighestIdRecord(int Id, string? RestoredFrom = null) : SchemaRecord;

/// <summary>Stores the schema with an id, or removes it.</summary>
public sealed record SchemaContentRecord(int Id, StoredSchema? Schema) : SchemaRecord;

/// <summary>Stores a version of a subject, or removes it.</summary>
public sealed record SchemaVersionRecord(SubjectVersion Key, StoredVersion? Version) : SchemaRecord;

/// <summary>Stores the settings of a subject, or removes them. The empty subject has the global settings.</summary>
public sealed record SubjectSettingsRecord(string Subject, SubjectSettings? Settings) : SchemaRecord;

/// <summary>A version of a subject.</summary>
public readonly record struct SubjectVersion(string Subject, int Version)
{
    /// <inheritdoc/>
    public override string ToString() => $"version {Version} of subject '{Subject}'";
}

/// <summary>The schema id of a version, and whether the version is soft-deleted.</summary>
/// <param name="Id">The schema id.</param>
/// <param name="Deleted">True after a soft deletion.</param>
/// <param name="Mirror">The source from which a mirror has copied the version; null for this cluster's own.</param>
public sealed record StoredVersion(int Id, bool Deleted = false, string? Mirror = null);

/// <summary>A schema's dependency on a version of a subject.</summary>
public sealed record StoredReference(string Name, string Subject, int Version);

/// <summary>A schema, which several subjects can share.</summary>
/// <param name="SchemaType">AVRO, JSON or PROTOBUF.</param>
/// <param name="Text">The canonical text.</param>
/// <param name="References">The direct references.</param>
/// <param name="Uuid">The GUID, which records can carry instead of the id.</param>
/// <param name="Fingerprint">A hash of the type, the content and the references.</param>
/// <param name="NormalizedFingerprint">The same hash after normalization.</param>
/// <param name="Metadata">The client's metadata as JSON; null for none.</param>
/// <param name="Layout">
/// A hash of the order of a Protobuf schema's messages, which the fingerprints do not cover. Null for other formats,
/// and if the producers' order is unknown, because release 0.2.0 or an import's source may have changed it.
/// </param>
public sealed record StoredSchema(
    string SchemaType,
    string Text,
    IReadOnlyList<StoredReference> References,
    Guid Uuid,
    Guid Fingerprint,
    Guid NormalizedFingerprint,
    string? Metadata = null,
    Guid? Layout = null
);

/// <summary>The config and mode of a subject or of the registry. Null inherits the value.</summary>
public sealed record SubjectSettings(
    string? Compatibility = null,
    bool? Normalize = null,
    string? CompatibilityGroup = null,
    string? Alias = null,
    string? Mode = null
)
{
    /// <summary>The default mode.</summary>
    public const string ReadWrite = "READWRITE";

    /// <summary>The mode that rejects changes.</summary>
    public const string ReadOnly = "READONLY";

    /// <summary>The global mode that rejects changes whatever the modes of the subjects are.</summary>
    public const string ReadOnlyOverride = "READONLY_OVERRIDE";

    /// <summary>The mode in which clients choose ids and versions.</summary>
    public const string Import = "IMPORT";

    /// <summary>No settings.</summary>
    public static SubjectSettings None { get; } = new();

    /// <summary>Fills the unset values.</summary>
    public SubjectSettings Or(SubjectSettings other) =>
        new(
            Compatibility ?? other.Compatibility,
            Normalize ?? other.Normalize,
            CompatibilityGroup ?? other.CompatibilityGroup,
            Alias ?? other.Alias,
            Mode ?? other.Mode
        );
}
