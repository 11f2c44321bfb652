using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using RaftLog.Server.Security;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>An authenticated REST request. Brokers forward it to the registry's leader as JSON.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Target">The path and query, still escaped.</param>
/// <param name="Sender">The client; null for the broker itself, which needs no ACL.</param>
/// <param name="Body">The request body.</param>
/// <param name="AcceptsUnknownProperties">
/// Whether the client has asked for the extended response to a registration.
/// </param>
internal sealed record RegistryRequest(
    string Method,
    string Target,
    RegistrySender? Sender,
    byte[]? Body = null,
    bool AcceptsUnknownProperties = false
)
{
    private readonly Dictionary<string, StringValues> _query = QueryHelpers.ParseQuery(
        Target.Split('?', 2).ElementAtOrDefault(1)
    );

    internal string Path => Target.Split('?', 2)[0];

    internal StringValues Query(string name) => _query.GetValueOrDefault(name);

    internal bool Flag(string name) => string.Equals(Query(name), "true", StringComparison.OrdinalIgnoreCase);
}

/// <summary>The identity of a request's client.</summary>
internal sealed record RegistrySender(
    string Principal,
    string Listener,
    string Address,
    IReadOnlyList<string>? Groups = null
)
{
    internal static RegistrySender Of(ClientIdentity client) =>
        new(client.Principal, client.Listener, client.Address.ToString(), client.Groups);

    internal ClientIdentity ToClient() =>
        new(Listener, IPEndPoint.Parse(Address)) { Principal = Principal, Groups = [.. Groups ?? []] };
}

/// <summary>A REST response.</summary>
/// <param name="Status">The HTTP status. 503 means that nothing was changed.</param>
/// <param name="Body">The response body.</param>
/// <param name="CacheFor">If set, any client that may read this subject may get the response from a cache.</param>
internal sealed record RegistryResponse(int Status, byte[] Body, string? CacheFor = null)
{
    private static readonly JsonSerializerOptions Relaxed = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    internal JsonElement Json => JsonElement.Parse(Body);

    internal static RegistryResponse OfText(string text) => new(200, Encoding.UTF8.GetBytes(text));

    internal static RegistryResponse Of(JsonNode body) => OfText(body.ToJsonString(Relaxed));

    internal static RegistryResponse Failed(RegistryError error, string message) =>
        Of(new JsonObject { ["error_code"] = (int)error, ["message"] = message }) with
        {
            Status = (int)error < 1000 ? (int)error : (int)error / 100,
        };
}

/// <summary>The body of a request that registers, looks up or checks a schema.</summary>
internal sealed record SchemaBody(
    string? Schema,
    string? SchemaType,
    List<ReferenceBody?>? References,
    int? Id,
    int? Version,
    string? Guid,
    JsonElement Metadata,
    JsonElement RuleSet,
    JsonElement SchemaTagsToAdd,
    JsonElement SchemaTagsToRemove,
    bool? PropagateSchemaTags
);

/// <summary>A reference in a <see cref="SchemaBody"/>.</summary>
internal sealed record ReferenceBody(string? Name, string? Subject, int? Version);

/// <summary>The body of a request that sets a config or a mode. Only a mirror sends the lists.</summary>
internal sealed record SettingsBody(
    string? Compatibility,
    string? CompatibilityLevel,
    string? CompatibilityPolicy,
    bool? ValidateFields,
    bool? ValidateNewSchemas,
    bool? Normalize,
    string? CompatibilityGroup,
    string? Alias,
    string? Mode,
    JsonElement DefaultMetadata,
    JsonElement OverrideMetadata,
    JsonElement DefaultRuleSet,
    JsonElement OverrideRuleSet,
    List<int>? Versions,
    List<string>? Subjects
);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    MaxDepth = 16
)]
[JsonSerializable(typeof(RegistryRequest))]
[JsonSerializable(typeof(RegistryResponse))]
[JsonSerializable(typeof(SchemaBody))]
[JsonSerializable(typeof(SettingsBody))]
internal sealed partial class RegistryJson : JsonSerializerContext;
