using System.Net;
using System.Security.Authentication;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>The schema registry rejected a request, or was unavailable until the call's timeout.</summary>
/// <remarks>
/// A consumer treats a record as invalid only if <see cref="HttpRequestException.StatusCode"/> is 404, so that status
/// is set only for the registry's own report of a missing schema, subject or version.
/// </remarks>
public sealed class SchemaRegistryException(int errorCode, string message, Exception? innerException = null)
    : HttpRequestException(message, innerException, errorCode is 0 or 404 ? null : (HttpStatusCode)StatusOf(errorCode))
{
    /// <summary>
    /// The registry's <c>error_code</c>, such as 409 or 40401. It is the HTTP status if another server responded, such
    /// as a gateway, and 0 if there was no response.
    /// </summary>
    public int ErrorCode => errorCode;

    /// <summary>
    /// True when the same call may succeed later: the registry is unavailable, another server responded in its place,
    /// or authentication or authorization failed.
    /// </summary>
    public bool IsRetriable =>
        IsForeignResponse || IsAccessDenied || ErrorCode is 404 || Status is 0 or 408 or 429 or >= 500;

    /// <summary>The HTTP status, which is the first three digits of the error code.</summary>
    internal int Status => StatusOf(ErrorCode);

    /// <summary>True if the response does not have the format of a schema registry's.</summary>
    internal bool IsForeignResponse { get; init; }

    /// <summary>
    /// True if credentials or a certificate were rejected. Repeating them at once can lock an account.
    /// </summary>
    internal bool IsAccessDenied =>
        Status is 401 or 403 || InnerException is HttpRequestException { InnerException: AuthenticationException };

    private static int StatusOf(int errorCode) => errorCode < 1000 ? errorCode : errorCode / 100;
}
