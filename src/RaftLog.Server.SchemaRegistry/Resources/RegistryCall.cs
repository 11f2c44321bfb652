using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Primitives;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>
/// A routed request on the registry's leader. Unknown query parameters are ignored, as clients expect.
/// </summary>
internal sealed class RegistryCall(RegistryRequest request, Dictionary<string, string> pathValues, SchemaImage image)
{
    private const int NameCharsMax = 1000;

    internal required SubjectAccess Access { get; init; }

    internal required ISchemaStore Store { get; init; }

    internal required SchemaWorkers Workers { get; init; }

    internal required string ClusterId { get; init; }

    /// <inheritdoc cref="SchemaDecisions.HistoryOf"/>
    internal string? History { get; init; }

    /// <summary>The cluster whose registry this one follows; null for none.</summary>
    internal string? SourceClusterId { get; init; }

    /// <summary>The id of the registry's topic, which differs in a cluster that has started empty again.</summary>
    internal Guid? TopicId { get; init; }

    /// <summary>Null in a registry without a cluster.</summary>
    internal RecentSchemaIds? RecentIds { get; init; }

    internal long NowMs { get; init; }

    /// <summary>The source of the running mirror that follows a registry; null if there is none.</summary>
    internal string? FollowedSource { get; init; }

    /// <summary>
    /// True for the subjects of a topic that this cluster's producers write. No mirror changes those.
    /// </summary>
    internal Predicate<string> HasMoved { get; init; } = static _ => false;

    internal required CancellationToken Token { get; init; }

    /// <summary>The committed state, at least as new as the request.</summary>
    internal SchemaImage Image { get; set; } = image;

    /// <summary>The change for the audit log; null if the request changed nothing.</summary>
    internal string? Change { get; set; }

    /// <summary>The subject in the path; empty if the route has none.</summary>
    internal string Subject { get; } =
        pathValues.TryGetValue("{subject}", out var subject)
            ? (image.OwnSettings(SubjectOf(subject)).Alias is { Length: > 0 } alias ? alias : SubjectOf(subject))
        : pathValues.TryGetValue("{name}", out var name) ? SubjectOf(name)
        : "";

    /// <summary>The source whose schemas the request copies; null for a client's request.</summary>
    internal string? Mirror => pathValues.GetValueOrDefault("{mirror}");

    internal string Id => pathValues["{id}"];

    internal SubjectVersion Version =>
        new(
            Subject,
            pathValues["{version}"] switch
            {
                "latest" or "-1" => SchemaImage.Latest,
                var text when int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 => number,
                var text => throw new RegistryException(
                    RegistryError.InvalidVersion,
                    $"The specified version '{text}' is not a valid version id. Use 1 to {int.MaxValue}, or \"latest\"."
                ),
            }
        );

    internal bool AcceptsUnknownProperties => request.AcceptsUnknownProperties;

    internal bool WithDeleted => Flag("deleted") || Flag("deletedOnly");

    /// <summary>Validates a subject name, and removes the prefix of the default context.</summary>
    internal static string SubjectOf(string name)
    {
        name = RequireName(
            name.StartsWith(":.:", StringComparison.Ordinal) ? name[3..] : name,
            "subject",
            RegistryError.InvalidSubject
        );
        return name.StartsWith(":.", StringComparison.Ordinal)
            ? throw new RegistryException(
                RegistryError.InvalidSubject,
                $"The subject '{name}' names a context. RaftLog has only the default context."
            )
            : name;
    }

    internal static string RequireName(string? name, string kind, RegistryError error) =>
        name is { Length: > 0 and <= NameCharsMax } and not ("." or "..") && !name.Any(char.IsControl)
            ? name
            : throw new RegistryException(
                error,
                $"The {kind} is invalid. It needs 1 to {NameCharsMax} characters, and no control characters."
            );

    /// <summary>Rejects a field or parameter that would change the result in Confluent's registry.</summary>
    internal static void Reject(string name, bool isSet)
    {
        if (isSet)
            throw new RegistryException(
                RegistryError.InvalidRuleSet,
                $"RaftLog does not support {name}. Remove it from the request."
            );
    }

    /// <summary>Checks the parameters of any route. It runs before the cache, which ignores them.</summary>
    internal static void CheckParameters(RegistryRequest request)
    {
        // Deserializers send their context in this parameter, with or without a subject.
        foreach (var subject in request.Query("subject").OfType<string>())
        {
            if (subject is [':', '.', not ':', ..])
                SubjectOf(subject);
        }

        foreach (var name in (string[])["findTags", "ruleType"])
            Reject(name, request.Query(name).Any(static value => !string.IsNullOrEmpty(value)));
    }

    /// <summary>A change here would conflict with the source's next version, or be undone.</summary>
    internal void RequireNotMirrored()
    {
        if (
            FollowedSource is not null
            && MirroredSchemas.SourceOf(Image, Subject) == FollowedSource
            && !HasMoved(Subject)
        )
            throw new RegistryException(
                RegistryError.OperationNotPermitted,
                $"Subject '{Subject}' is in read-only mode, because it is mirrored from '{FollowedSource}'. Change it in that registry, or promote its topic."
            );
    }

    internal IEnumerable<SubjectVersion> Visible(IEnumerable<SubjectVersion> versions, bool withDeleted) =>
        versions.Where(key => withDeleted || Image.Find(key) is { Deleted: false });

    internal StringValues Query(string name) => request.Query(name);

    internal bool Flag(string name) => request.Flag(name);

    /// <summary>Applies <c>offset</c> and <c>limit</c>.</summary>
    internal JsonArray Page<T>(IEnumerable<T> items, Func<T, JsonNode> toJson) =>
        new([
            .. items
                .Skip(Integer("offset"))
                .Take(Integer("limit") is > 0 and var limit ? limit : int.MaxValue)
                .Select(toJson),
        ]);

    /// <summary>Lists the readable subjects that match <c>subjectPrefix</c>, including soft-deleted subjects.</summary>
    internal IEnumerable<string> MatchingSubjects()
    {
        var prefix = Query("subjectPrefix").ToString() switch
        {
            [':', '*' or '.', ':', .. var rest] => rest,
            var plain => plain,
        };
        return Image.Subjects.Keys.Where(each =>
            each.StartsWith(prefix, StringComparison.Ordinal) && Access.CanRead(each)
        );
    }

    internal T ReadBody<T>(JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(Encoding.UTF8.GetString(request.Body ?? []).TrimStart('\uFEFF'), type)
                ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            var hint =
                e.Path == "$.schema"
                    ? "The schema must be a string, with its quotes and line breaks escaped."
                    : "It must be a JSON object with the documented fields.";
            throw new RegistryException(
                RegistryError.BadRequest,
                $"The request body is invalid at line {e.LineNumber + 1 ?? 1}, column {e.BytePositionInLine + 1 ?? 1} ({e.Path ?? "$"}). {hint}"
            );
        }
    }

    private int Integer(string name) =>
        StringValues.IsNullOrEmpty(Query(name)) ? 0
        : int.TryParse(Query(name), CultureInfo.InvariantCulture, out var number) ? number
        : throw new RegistryException(
            RegistryError.BadRequest,
            $"The parameter {name} is '{Query(name)}'. It must be an integer."
        );
}
