using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.FanOut;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>An admin API request that has passed the access check and been routed.</summary>
internal sealed class ApiRequest(
    HttpContext http,
    ApiRoute route,
    IReadOnlyList<string> pathValues,
    Caller caller,
    ApiServices services
)
{
    /// <summary>The first name in the path, such as a topic, a group or a user.</summary>
    internal string Name => pathValues[0];

    internal string SecondName => pathValues[1];

    /// <summary>The partition number that follows the topic in the path.</summary>
    /// <exception cref="ApiException">The path segment is not a non-negative integer.</exception>
    internal int Partition =>
        int.TryParse(pathValues[1], NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            ? partition
            : throw ApiException.Invalid($"The partition is '{pathValues[1]}'. It must be a non-negative integer.");

    /// <summary>The host name or address from the Host header.</summary>
    internal string Host => http.Request.Host.Host.Trim('[', ']');

    internal Caller Caller => caller;

    internal ApiServices Services => services;

    internal LagQueries Lags => new(services, caller);

    /// <summary>The metadata image at the time the request arrived.</summary>
    internal MetadataImage Image { get; } = services.Image;

    /// <summary>Cancelled when the client disconnects.</summary>
    internal CancellationToken Aborted => http.RequestAborted;

    /// <summary>
    /// Validates the query. Unknown parameters are rejected, since a misspelled filter would otherwise be silently
    /// ignored.
    /// </summary>
    /// <exception cref="ApiException">A parameter is unknown, repeated or out of bounds.</exception>
    internal void ValidateQuery()
    {
        foreach (var (key, values) in http.Request.Query)
        {
            var parameter = route.Parameters.FirstOrDefault(known => known.Name == key)
                ?? throw ApiException.Invalid(
                    $"Unknown parameter '{key}'. This route accepts {(route.Parameters.Count == 0 ? "no parameters" : string.Join(", ", route.Parameters.Select(static known => known.Name)))}."
                );
            if (values.Count > 1)
                throw ApiException.Invalid($"The parameter {key} is given {values.Count} times. Specify it only once.");
            if (values[0] is { Length: > 0 } value)
                parameter.Validate(value);
            else if (HttpMethods.IsDelete(route.Method))
                throw ApiException.Invalid($"Nothing was deleted, because {key} is empty. Give a value, or omit it.");
        }
    }

    /// <summary>
    /// Returns a parameter's value or its default. An empty value, as HTML forms send, counts as absent.
    /// </summary>
    internal string? Text(ApiParameter parameter) =>
        http.Request.Query[parameter.Name].ToString() is { Length: > 0 } given ? given : parameter.Default;

    internal long? Integer(ApiParameter parameter) =>
        Text(parameter) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : null;

    internal bool Flag(ApiParameter parameter) => Text(parameter) == "true";

    internal TEnum? EnumValue<TEnum>(ApiParameter parameter)
        where TEnum : struct, Enum => Text(parameter) is { } text ? Enum.Parse<TEnum>(text, ignoreCase: true) : null;

    /// <exception cref="ApiException">The page token is invalid for this list.</exception>
    internal Paging PagingBy(string sort) =>
        Paging.Of(sort, (int)Integer(Paging.Size).GetValueOrDefault(), Text(Paging.Token));

    /// <summary>Asks every broker for a report.</summary>
    internal Task<(List<BrokerReport> Reports, List<Gap> Missing)> GatherAsync(BrokerReportRequest query) =>
        services.Reports.GatherAsync(caller.Client, Image.Brokers.Values, query, Aborted);

    /// <summary>Sends a read-only Kafka request as the caller.</summary>
    internal Task<TResponse> QueryAsync<TResponse>(NodeId broker, IWireMessage query, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        services.Calls.QueryAsync<TResponse>(caller, broker, query, version, Aborted);

    /// <summary>Sends an audited Kafka request as the caller.</summary>
    internal Task<TResponse> ChangeAsync<TResponse>(NodeId broker, IWireMessage change, short version, string resource)
        where TResponse : class, IKafkaMessage<TResponse> =>
        services.Calls.ChangeAsync<TResponse>(caller, broker, change, version, resource, Aborted);

    /// <summary>
    /// Finds a topic. Authorization is checked first, so unauthorized callers cannot learn whether the topic exists.
    /// </summary>
    /// <exception cref="ApiException">The caller is not authorized, or the topic does not exist.</exception>
    internal TopicImage Topic(string topicName, ApiKey api, AclOperation operation)
    {
        caller.Require(api, operation, AclResource.Topic, topicName);
        return ExistingTopic(topicName);
    }

    /// <summary>Finds a topic for a caller that is already authorized.</summary>
    /// <exception cref="ApiException">The topic does not exist.</exception>
    internal TopicImage ExistingTopic(string topicName) =>
        Image.TryGetTopic(topicName, out var topic)
            ? topic
            : throw NotInMetadata(ErrorCode.UnknownTopicOrPartition, $"topic '{topicName}'");

    /// <summary>
    /// Creates the error for a resource that <see cref="Image"/> lacks. A change gets no 404 from stale metadata,
    /// because its caller would conclude that the resource is deleted.
    /// </summary>
    internal ApiException NotInMetadata(ErrorCode error, string resource) =>
        !HttpMethods.IsGet(route.Method) && (services.Cluster.Controller.IsNone || services.Cluster.IsStale)
            ? ApiException.Of(
                ErrorCode.NotController,
                $"Nothing was changed, because broker {services.Cluster.SelfId} does not know {resource}",
                "its metadata may be stale. Check the cluster's health, or retry on another broker."
            )
            : ApiException.NotFound(error, $"There is no {resource}.");

    /// <exception cref="ApiException">The topic has no such partition.</exception>
    internal static int PartitionOf(TopicImage topic, int partition) =>
        (uint)partition < (uint)topic.Partitions.Length
            ? partition
            : throw ApiException.NotFound(
                ErrorCode.UnknownTopicOrPartition,
                $"Topic '{topic.Name}' has no partition {partition}. The highest partition is {topic.Partitions.Length - 1}."
            );

    /// <summary>Sets status 201 and the Location header. The path is relative to the API prefix.</summary>
    internal void Created(string path) =>
        (http.Response.StatusCode, http.Response.Headers.Location) = (
            StatusCodes.Status201Created,
            AdminContract.ApiPrefix + path
        );

    /// <exception cref="ApiException">The body is not JSON of the expected type.</exception>
    internal async Task<TBody> ReadBodyAsync<TBody>(JsonTypeInfo<TBody> typeInfo)
    {
        // This prevents CSRF: a cross-site request with this content type needs a CORS preflight, which is never
        // granted.
        if (!http.Request.HasJsonContentType())
            throw new ApiException(
                StatusCodes.Status415UnsupportedMediaType,
                ErrorCode.InvalidRequest,
                "The body must be JSON, with Content-Type: application/json."
            );
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = Services.Bulk.BodyBytesMax;
        try
        {
            using var buffer = new MemoryStream();
            await http.Request.Body.CopyToAsync(buffer, Aborted);
            await Task.Yield(); // the read may have completed on a socket thread
            return Parse(buffer.GetBuffer().AsSpan(0, (int)buffer.Length), typeInfo, Services.Bulk.BodyValuesMax);
        }
        catch (JsonException e)
        {
            var fields = typeInfo.Properties.Select(static field =>
                field.IsRequired ? $"{field.Name} (required)" : field.Name
            );
            throw ApiException.Invalid(
                $"The body is invalid at {e.Path ?? "$"}, line {(e.LineNumber ?? 0) + 1}. Expected a UTF-8 JSON object with {string.Join(", ", fields)}; see {AdminContract.OpenApiPath} for the types."
            );
        }
        catch (BadHttpRequestException e)
        {
            throw new ApiException(e.StatusCode, ErrorCode.InvalidRequest, e.Message);
        }
    }

    private static TBody Parse<TBody>(ReadOnlySpan<byte> json, JsonTypeInfo<TBody> typeInfo, int valuesMax)
    {
        if (json.StartsWith(Encoding.UTF8.Preamble))
            json = json[Encoding.UTF8.Preamble.Length..];

        // A body of at most valuesMax bytes cannot hold too many values, so it is not scanned here. The serializer then
        // reports any syntax error, and includes the JSON path.
        var reader = new Utf8JsonReader(json);
        var values = 0;
        while (json.Length > valuesMax && reader.Read())
        {
            if (
                reader.TokenType
                    is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray)
                && ++values > valuesMax
            )
                throw new ApiException(
                    StatusCodes.Status413PayloadTooLarge,
                    ErrorCode.InvalidRequest,
                    $"The body has more than {valuesMax} JSON values. Split it into smaller requests."
                );
        }

        return JsonSerializer.Deserialize(json, typeInfo) ?? throw new JsonException();
    }
}
