using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A subject of the schema registry.</summary>
/// <param name="Name">The subject's name.</param>
/// <param name="SchemaType">The format of the latest version: AVRO, JSON or PROTOBUF.</param>
/// <param name="Compatibility">The effective compatibility level.</param>
/// <param name="Versions">The versions that are not deleted, in ascending order.</param>
internal sealed record SubjectDetail(
    string Name,
    string SchemaType,
    string Compatibility,
    IReadOnlyList<SchemaVersion> Versions
);

/// <summary>A version of a subject.</summary>
/// <param name="Version">The version number.</param>
/// <param name="Id">The schema id, which records carry.</param>
internal sealed record SchemaVersion(int Version, int Id);

/// <summary>The schema of a version.</summary>
/// <param name="Version">The version number.</param>
/// <param name="Schema">The schema's text.</param>
/// <param name="References">The schemas that it references; null for none.</param>
internal sealed record SchemaText(int Version, string Schema, IReadOnlyList<SchemaLink>? References = null);

/// <summary>A reference to another schema.</summary>
/// <param name="Name">The type name, import path or URI.</param>
/// <param name="Subject">The referenced subject.</param>
/// <param name="Version">The referenced version.</param>
internal sealed record SchemaLink(string Name, string Subject, int Version);

/// <summary>A schema to register as a subject's next version.</summary>
/// <param name="Schema">The schema's text.</param>
/// <param name="SchemaType">AVRO, JSON or PROTOBUF.</param>
/// <param name="References">The schemas that it references.</param>
/// <param name="DryRun">True to only check the schema against the subject's compatibility level.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewSchema(
    string Schema,
    string SchemaType = "AVRO",
    IReadOnlyList<SchemaLink>? References = null,
    bool DryRun = false
);

/// <summary>The result of a schema's registration or check.</summary>
/// <param name="Id">The schema id; null after a dry run.</param>
/// <param name="Incompatibilities">After a dry run, the reasons for which the registry would reject the schema.</param>
internal sealed record SchemaReceipt(int? Id, IReadOnlyList<string> Incompatibilities);

/// <summary>A key or value, decoded with its registered schema.</summary>
/// <param name="SchemaId">The schema's id or GUID.</param>
/// <param name="SchemaType">AVRO, JSON or PROTOBUF.</param>
/// <param name="Json">The data as JSON text; null if it is truncated or does not match the schema.</param>
/// <param name="Problem">The reason that there is no JSON.</param>
/// <param name="Warning">Present if the JSON may differ from the producer's data, as with an unknown field.</param>
internal sealed record DecodedBytes(
    string SchemaId,
    string SchemaType,
    string? Json,
    string? Problem,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Warning
);
