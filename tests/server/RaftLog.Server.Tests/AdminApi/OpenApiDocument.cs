using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Xml.Linq;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Serving;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>
/// Writes OpenAPI 3.1 from <see cref="ApiRoutes"/>, the serializer's metadata and the XML comments of the JSON models.
/// </summary>
internal sealed class OpenApiDocument
{
    private static readonly JsonSerializerOptions Layout = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly SortedDictionary<string, JsonNode?> _schemas = new(StringComparer.Ordinal);

    private readonly Dictionary<string, XElement> _comments = XDocument
        .Load(Path.ChangeExtension(typeof(ApiJson).Assembly.Location, "xml"))
        .Descendants("member")
        .DistinctBy(static member => (string?)member.Attribute("name"))
        .ToDictionary(static member => (string?)member.Attribute("name") ?? "");

    internal string Write()
    {
        var paths = new JsonObject();
        foreach (var route in ApiRoutes.All)
            (paths[AdminContract.ApiPrefix + route.Path] ??= new JsonObject())[route.Method.ToLowerInvariant()] =
                OperationOf(route);
        var problem = Body("The error and how to fix it.", typeof(ProblemAnswer), "application/problem+json");
        var document = new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject
            {
                ["title"] = "RaftLog admin API",
                ["version"] = "1",
                ["description"] =
                    "Any broker serves data for the whole cluster. Later releases may add fields and enum values.",
            },
            ["security"] = new JsonArray(
                new JsonObject(),
                new JsonObject { ["password"] = new JsonArray() },
                new JsonObject { ["token"] = new JsonArray() },
                new JsonObject { ["certificate"] = new JsonArray() }
            ),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = JsonNode.Parse(
                    """{"password":{"type":"http","scheme":"basic"},"token":{"type":"http","scheme":"bearer","bearerFormat":"JWT"},"certificate":{"type":"mutualTLS"}}"""
                ),
                ["responses"] = new JsonObject { ["Problem"] = problem },
                ["schemas"] = new JsonObject(_schemas),
            },
        };
        return document.ToJsonString(Layout) + "\n";
    }

    private static JsonArray ArrayOf(IEnumerable<string> words) =>
        [.. words.Select(static word => JsonValue.Create(word))];

    private static JsonObject Typed(string type, string? format = null) =>
        format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    private static JsonObject ParameterOf(ApiParameter parameter)
    {
        var schema = Typed("string");
        if (parameter.Default is { } text)
            schema["default"] = text;
        if (parameter.AllowedValues is ["true", "false"])
            schema = new() { ["type"] = "boolean", ["default"] = parameter.Default == "true" };
        else if (parameter.AllowedValues is { } words)
            schema["enum"] = ArrayOf(words);
        if (parameter.Range is var (min, max))
        {
            schema = Typed("integer", max > int.MaxValue ? "int64" : "int32");
            schema["minimum"] = min;
            if (max < int.MaxValue)
                schema["maximum"] = max;
            if (parameter.Default is { } number)
                schema["default"] = long.Parse(number, CultureInfo.InvariantCulture);
        }

        return new()
        {
            ["name"] = parameter.Name,
            ["in"] = "query",
            ["description"] = parameter.Description,
            ["schema"] = schema,
        };
    }

    private JsonObject OperationOf(ApiRoute route)
    {
        var names = route
            .Path.Split('/')
            .Where(static segment => segment[0] == '{')
            .Select(static segment => new JsonObject
            {
                ["name"] = segment[1..^1],
                ["in"] = "path",
                ["required"] = true,
                ["schema"] = Typed("string"),
            });
        var operation = new JsonObject { ["operationId"] = route.Operation, ["summary"] = route.Summary };
        if (names.Concat(route.Parameters.Select(ParameterOf)).ToArray<JsonNode?>() is [_, ..] parameters)
            operation["parameters"] = new JsonArray(parameters);
        if (route.Body is { Type: var body })
        {
            operation["requestBody"] = Body(CommentOn(body), body);
            operation["requestBody"]!["required"] = true; // just set
        }

        var responses = new JsonObject
        {
            ["200"] = Body(
                route.Creates ? "The result of a dry run." : CommentOn(route.ResponseType.Type),
                route.ResponseType.Type
            ),
        };
        if (route.Creates)
            responses["201"] = Body("The resource was created.", route.ResponseType.Type);
        if (route.HasETag)
            responses["304"] = new JsonObject { ["description"] = "Not modified: the ETag matches If-None-Match." };
        responses["default"] = new JsonObject { ["$ref"] = "#/components/responses/Problem" };
        operation["responses"] = responses;
        return operation;
    }

    private JsonObject Body(string description, Type type, string mediaType = "application/json") =>
        new()
        {
            ["description"] = description,
            ["content"] = new JsonObject { [mediaType] = new JsonObject { ["schema"] = SchemaOf(type) } },
        };

    private JsonObject SchemaOf(Type type)
    {
        if (type == typeof(string))
            return Typed("string");
        if (type == typeof(bool))
            return Typed("boolean");
        if (type == typeof(int) || type == typeof(short))
            return Typed("integer", "int32");
        if (type == typeof(long))
            return Typed("integer", "int64");
        if (type == typeof(double))
            return Typed("number", "double");
        if (type == typeof(byte[]))
            return new() { ["type"] = "string", ["contentEncoding"] = "base64" };
        if (type == typeof(Int64Text))
            return new()
            {
                ["type"] = "string",
                ["format"] = "int64",
                ["pattern"] = "^-?[0-9]+$",
            };
        if (type.IsEnum)
            return new() { ["type"] = "string", ["enum"] = JsonSerializer.SerializeToNode(Enum.GetValues(type)) };
        var shape = ApiJson.Default.GetTypeInfo(type)
            ?? throw new InvalidOperationException($"The serializer does not know {type}.");
        // A list has an element type.
        if (shape.Kind == JsonTypeInfoKind.Enumerable)
            return new() { ["type"] = "array", ["items"] = SchemaOf(shape.ElementType!) };
        // A dictionary has an element type.
        if (shape.Kind == JsonTypeInfoKind.Dictionary)
            return new() { ["type"] = "object", ["additionalProperties"] = SchemaOf(shape.ElementType!) };
        var name = type.IsGenericType ? type.GenericTypeArguments[0].Name + type.Name.Split('`')[0] : type.Name;
        if (!_schemas.ContainsKey(name))
            _schemas[name] = ObjectOf(shape);
        return new() { ["$ref"] = $"#/components/schemas/{name}" };
    }

    private JsonObject ObjectOf(JsonTypeInfo shape)
    {
        var properties = new JsonObject();
        foreach (var property in shape.Properties)
        {
            var schema = SchemaOf(Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType);
            // The type is a string here.
            if (property.IsGetNullable && schema["type"] is { } type)
                schema["type"] = ArrayOf([(string)type!, "null"]);
            else if (property.IsGetNullable)
                schema = new() { ["oneOf"] = new JsonArray(schema, Typed("null")) };
            schema["description"] = CommentOn(shape.Type, property.Name);
            properties[property.Name] = schema;
        }

        var whole = new JsonObject
        {
            ["type"] = "object",
            ["description"] = CommentOn(shape.Type),
            ["properties"] = properties,
        };
        if (shape.Properties.Any(static property => property.IsRequired))
            whole["required"] = ArrayOf(shape.Properties.Where(static p => p.IsRequired).Select(static p => p.Name));
        if (shape.UnmappedMemberHandling == System.Text.Json.Serialization.JsonUnmappedMemberHandling.Disallow)
            whole["additionalProperties"] = false;
        return whole;
    }

    private string CommentOn(Type type, string? field = null)
    {
        var member = _comments[$"T:{type.Namespace}.{type.Name}"];
        var comment = field is null
            ? member.Element("summary")
            : member
                .Elements("param")
                .Single(each => field.Equals((string?)each.Attribute("name"), StringComparison.OrdinalIgnoreCase));
        return string.Join(
            ' ',
            (comment?.Value ?? "").Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        );
    }
}
