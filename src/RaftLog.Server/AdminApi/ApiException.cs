using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;

namespace RaftLog.Server.AdminApi;

/// <summary>A request to the API is refused, or cannot be answered now. Blast radius: the request, which gets it as problem+json.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">Kafka's error that means the same.</param>
/// <param name="detail">What is wrong and what to do, in whole sentences.</param>
internal sealed class ApiException(int status, ErrorCode code, string detail) : Exception(detail)
{
    internal int Status => status;

    internal ErrorCode Code => code;

    internal static ApiException Invalid(string detail) => new(StatusCodes.Status400BadRequest, ErrorCode.InvalidRequest, detail);

    internal static ApiException NotFound(ErrorCode code, string detail) => new(StatusCodes.Status404NotFound, code, detail);

    /// <summary>What a handler of Kafka's protocol answered.</summary>
    /// <param name="code">Its error.</param>
    /// <param name="what">What came to nothing: "orders/3 cannot be read".</param>
    /// <param name="message">The handler's own words, if it has any.</param>
    internal static ApiException Of(ErrorCode code, string what, string? message = null) =>
        new(StatusOf(code), code, $"{what}: {(string.IsNullOrEmpty(message) ? code.DefaultMessage() : message)}");

    private static int StatusOf(ErrorCode code) => code switch
    {
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed => StatusCodes.Status403Forbidden,
        ErrorCode.TopicAlreadyExists or ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress => StatusCodes.Status409Conflict,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => StatusCodes.Status413PayloadTooLarge,
        ErrorCode.ThrottlingQuotaExceeded => StatusCodes.Status429TooManyRequests,
        ErrorCode.UnknownServerError => StatusCodes.Status500InternalServerError,
        ErrorCode.BrokerNotAvailable or ErrorCode.OffsetOutOfRange => StatusCodes.Status503ServiceUnavailable,
        _ => code.IsRetriable() ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status400BadRequest,
    };
}
