using System.Globalization;
using System.Text.Json;

namespace RaftLog.Schemas.Json;

/// <summary>The document, base URI and dialect in which a subschema is written.</summary>
/// <param name="Source">The document.</param>
/// <param name="Base">The URI that relative references are resolved against.</param>
/// <param name="IsModern">True starting at draft 2019-09.</param>
internal sealed record JsonScope(JsonText Source, Uri Base, bool IsModern);

/// <summary>Builds the graph of subschemas. It resolves <c>$ref</c> only within the given documents.</summary>
internal sealed class JsonSchemaCompiler
{
    private const int StepsPerSubschema = 60;

    private static readonly Uri DefaultBase = new("schema://registry/");
    private static readonly Subschema MetaSchema = new() { Unsupported = "a $ref to the meta-schema" };

    private readonly WorkBudget _budget = new();
    private readonly Dictionary<(JsonText, int Offset), Subschema> _compiled = [];
    private readonly Dictionary<(JsonText, int Offset), Dictionary<string, JsonElement>> _children = [];
    private readonly Dictionary<string, (JsonScope Scope, JsonElement Value)> _named = [];
    private readonly List<(Subschema Owner, JsonScope Scope, JsonElement Target)> _references = [];
    private readonly UnevaluatedKeywords _unevaluated = new();

    internal static Subschema Compile(JsonText source, Dictionary<string, JsonText> dependencies)
    {
        var compiler = new JsonSchemaCompiler();
        var root = compiler.AddDocument("", source);
        foreach (var (name, document) in dependencies)
            compiler.AddDocument(name, document);
        compiler.Link();
        return root;
    }

    private static string Text(JsonElement owner, string name) =>
        owner.ValueKind == JsonValueKind.Object
        && owner.TryGetProperty(name, out var value)
        && value.ValueKind == JsonValueKind.String
            ? value.ToString()
            : "";

    private Uri Combine(Uri baseUri, string relative, Func<string, SchemaException> error)
    {
        _budget.SpendOn(baseUri.OriginalString);
        return relative.Length == 0 ? baseUri
            : Uri.TryCreate(baseUri, relative, out var combined) ? combined
            : throw error($"'{SchemaException.Clip(relative)}' is not a valid URI");
    }

    private Subschema AddDocument(string name, JsonText source)
    {
        var scope = new JsonScope(
            source,
            Combine(DefaultBase, name, static problem => new($"the reference name {problem}")),
            Text(source.Root, "$schema").Contains("/draft/20", StringComparison.Ordinal)
        );
        _named.TryAdd(scope.Base.ToString(), (scope, source.Root));
        return Compile(scope, source.Root);
    }

    private Subschema Compile(JsonScope scope, JsonElement value)
    {
        _budget.Spend(StepsPerSubschema);
        if (value.ValueKind is JsonValueKind.True or JsonValueKind.False)
            return value.GetBoolean() ? Subschema.Anything : Subschema.Nothing;
        var key = (scope.Source, scope.Source.OffsetOf(value));
        if (_compiled.TryGetValue(key, out var schema))
            return schema;
        var keywords = scope.Source.Object(value, "a schema");
        scope = RegisterNames(scope, value);
        schema = new KeywordReader(scope, keywords, child => Compile(scope, child), _budget).Read(_unevaluated);
        if (keywords.TryGetValue("$ref", out var target))
        {
            // Before draft 2019-09, $ref replaces the other keywords of its object.
            schema = scope.IsModern ? schema : new Subschema();
            _references.Add((schema, scope, target));
        }

        return _compiled[key] = schema;
    }

    private JsonScope RegisterNames(JsonScope scope, JsonElement value)
    {
        var keyword = Text(value, "$id").Length > 0 ? "$id" : "id";
        var id = Text(value, keyword).Split('#', 2);
        if (id[0].Length > 0)
        {
            var uri = Combine(scope.Base, id[0], problem => scope.Source.Error(value.GetProperty(keyword), problem));
            scope = scope with { Base = uri };
            _named.TryAdd(scope.Base.ToString(), (scope, value));
        }

        foreach (var anchor in (string[])[.. id[1..], Text(value, "$anchor"), Text(value, "$dynamicAnchor")])
        {
            if (anchor.Length > 0)
                _named.TryAdd(_budget.SpendOn($"{scope.Base}#{anchor}"), (scope, value));
        }

        return scope;
    }

    private void Link()
    {
        // Resolving a reference can compile more subschemas, which appends more references.
        for (var i = 0; i < _references.Count; i++)
        {
            var (owner, scope, target) = _references[i];
            var reference = scope.Source.String(target, "$ref");
            var resolved = Resolve(scope, reference, problem => scope.Source.Error(target, problem))
                ?? throw scope.Source.Error(
                    target,
                    $"the $ref '{SchemaException.Clip(reference)}' is not found in this schema or its references; the registry never downloads a schema"
                );
            owner.AllOf = [.. owner.AllOf, resolved];
        }

        Dictionary<Subschema, bool> isOnPath = [];
        foreach (var (owner, scope, target) in _references)
        {
            if (HasLoop(owner, isOnPath))
                throw scope.Source.Error(target, "this $ref leads to a loop that passes through no property or item");
        }

        _unevaluated.Rewrite(_budget);
    }

    private bool HasLoop(Subschema schema, Dictionary<Subschema, bool> isOnPath)
    {
        _budget.Spend();
        if (isOnPath.TryAdd(schema, true))
            isOnPath[schema] = schema.InPlace.Any(next => HasLoop(next, isOnPath));
        return isOnPath[schema];
    }

    private Subschema? Resolve(JsonScope scope, string reference, Func<string, SchemaException> error)
    {
        var parts = reference.Split('#', 2);
        var uri = Combine(scope.Base, parts[0], error);

        // A registry reference is named by the text of the $ref, whatever the $id of the referring schema is.
        if (
            !_named.TryGetValue(uri.ToString(), out var found)
            && !_named.TryGetValue(Combine(DefaultBase, parts[0], error).ToString(), out found)
        )
            return
                uri.Host == "json-schema.org"
                && uri.AbsolutePath.EndsWith("/schema", StringComparison.Ordinal)
                && parts is [_] or [_, ""]
                ? MetaSchema
                : null;
        var fragment = Uri.UnescapeDataString(parts.ElementAtOrDefault(1) ?? "");
        if (fragment is [not '/', ..])
            return _named.TryGetValue($"{found.Scope.Base}#{fragment}", out found)
                ? Compile(found.Scope, found.Value)
                : null;
        var value = found.Value;
        foreach (var token in fragment.Split('/').Skip(1))
        {
            var name = token.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            if (!ChildrenOf(found.Scope.Source, value).TryGetValue(name, out value))
                return null;
        }

        return Compile(found.Scope, value);
    }

    /// <summary>Indexes a value once, because <see cref="JsonElement"/> looks up a member in linear time.</summary>
    private Dictionary<string, JsonElement> ChildrenOf(JsonText source, JsonElement value)
    {
        var key = (source, source.OffsetOf(value));
        return _children.TryGetValue(key, out var children)
            ? children
            : _children[key] = value.ValueKind switch
            {
                JsonValueKind.Object => new(JsonText.MembersOf(value)),
                JsonValueKind.Array => value
                    .EnumerateArray()
                    .Index()
                    .ToDictionary(
                        static each => each.Index.ToString(CultureInfo.InvariantCulture),
                        static each => each.Item
                    ),
                _ => [],
            };
    }
}
