namespace RaftLog.Schemas.Json;

/// <summary>The dialects of JSON Schema. Draft 6 is read as draft 7.</summary>
internal enum JsonDraft
{
    Draft4,
    Draft7,
    Draft2019,
    Draft2020,
}

/// <summary>The document, base URI and dialect in which a subschema is written.</summary>
/// <param name="Base">The URI that relative references are resolved against.</param>
/// <param name="IsLenient">
/// True to read <c>id</c>, <c>$defs</c> and a <c>$id</c> beside a <c>$ref</c> in every draft, and to accept dynamic
/// references without a target. Many schemas depend on that, and stored schemas must stay readable.
/// </param>
internal sealed record JsonScope(JsonText Source, Uri Base, JsonDraft Draft, bool IsLenient)
{
    internal bool IsModern => Draft >= JsonDraft.Draft2019;

    /// <summary>Returns the scope with the dialect that a <c>$schema</c> names; this scope if it names none.</summary>
    internal JsonScope In(string metaSchema) =>
        metaSchema.Contains("/draft/2019", StringComparison.Ordinal) ? this with { Draft = JsonDraft.Draft2019 }
        : metaSchema.Contains("/draft/20", StringComparison.Ordinal) ? this with { Draft = JsonDraft.Draft2020 }
        : metaSchema.Contains("/draft-04", StringComparison.Ordinal) ? this with { Draft = JsonDraft.Draft4 }
        : metaSchema.Contains("/draft-0", StringComparison.Ordinal) ? this with { Draft = JsonDraft.Draft7 }
        : this;
}
