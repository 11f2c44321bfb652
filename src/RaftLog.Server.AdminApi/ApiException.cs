using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// An admin API request was rejected or cannot be served now. Blast radius: that request, which gets a problem+json
/// response.
/// </summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">The equivalent Kafka error code.</param>
/// <param name="detail">The problem and its fix, in complete sentences.</param>
internal sealed class ApiException(int status, ErrorCode code, string detail) : Exception(detail)
{
    internal int Status => status;

    internal ErrorCode Code => code;

    internal static ApiException Invalid(string detail) =>
        new(StatusCodes.Status400BadRequest, ErrorCode.InvalidRequest, detail);

    internal static ApiException NotFound(ErrorCode code, string detail) =>
        new(StatusCodes.Status404NotFound, code, detail);

    internal static ApiException Conflict(ErrorCode code, string detail) =>
        new(StatusCodes.Status409Conflict, code, detail);

    /// <summary>Creates the exception for an error returned by a Kafka request handler.</summary>
    /// <param name="code">The handler's error code.</param>
    /// <param name="operation">The failed operation, such as "orders/3 cannot be read".</param>
    /// <param name="message">The handler's error message, if any.</param>
    internal static ApiException Of(ErrorCode code, string operation, string? message = null) =>
        new(StatusOf(code), code, $"{operation}: {(string.IsNullOrEmpty(message) ? code.DefaultMessage() : message)}");

    private static int StatusOf(ErrorCode code) =>
        code switch
        {
            ErrorCode.TopicAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed => StatusCodes.Status403Forbidden,
            ErrorCode.GroupIdNotFound or ErrorCode.TransactionalIdNotFound or ErrorCode.ResourceNotFound =>
                StatusCodes.Status404NotFound,
            ErrorCode.NonEmptyGroup
            or ErrorCode.GroupSubscribedToTopic
            or ErrorCode.NoReassignmentInProgress
            or ErrorCode.SecurityDisabled
            or ErrorCode.TopicDeletionDisabled
            or ErrorCode.TopicAlreadyExists
            or ErrorCode.UnknownMemberId
            or ErrorCode.RebalanceInProgress => StatusCodes.Status409Conflict,
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => StatusCodes.Status413PayloadTooLarge,
            ErrorCode.ThrottlingQuotaExceeded => StatusCodes.Status429TooManyRequests,
            ErrorCode.UnknownServerError => StatusCodes.Status500InternalServerError,
            ErrorCode.BrokerNotAvailable or ErrorCode.OffsetOutOfRange => StatusCodes.Status503ServiceUnavailable,
            _ => code.IsRetriable() ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status400BadRequest,
        };
}
