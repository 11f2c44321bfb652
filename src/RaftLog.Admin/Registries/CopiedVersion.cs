using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Admin.Registries;

/// <summary>A version of a subject, as a registry returns it.</summary>
internal sealed record CopiedVersion(
    string Subject,
    int Version,
    int Id,
    IReadOnlyList<SubjectVersion> References,
    JsonObject Body
)
{
    internal bool IsDeleted { get; init; }

    internal SubjectVersion Key => new(Subject, Version);

    public override string ToString() => $"Version {Version} of subject {Subject}";

    internal static CopiedVersion Read(string subject, JsonElement json) =>
        new(
            subject,
            json.GetProperty("version").GetInt32(),
            json.GetProperty("id").GetInt32(),
            json.TryGetProperty("references", out var references) && references.ValueKind == JsonValueKind.Array
                ? [.. references.EnumerateArray().Select(KeyOf)]
                : [],
            JsonObject.Create(json.Clone()) ?? []
        );

    /// <summary>True if both versions have the same id and text.</summary>
    internal bool HasSchemaOf(CopiedVersion other) =>
        Id == other.Id && JsonNode.DeepEquals(Body["schema"], other.Body["schema"]);

    private static SubjectVersion KeyOf(JsonElement reference) =>
        new(reference.GetProperty("subject").ToString(), reference.GetProperty("version").GetInt32());
}
