using System.Net;
using System.Security.Authentication;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>The schema registry rejected a request, or was unavailable until the call's timeout.</summary>
/// <remarks>By its base class, a consumer distinguishes an outage of the registry from a malformed record.</remarks>
public sealed class SchemaRegistryException(int errorCode, string message, Exception? innerException = null)
    : HttpRequestException(
        message,
        innerException,
        errorCode == 0 ? null : (HttpStatusCode)(errorCode < 1000 ? errorCode : errorCode / 100)
    )
{
    /// <summary>The registry's <c>error_code</c>, such as 409 or 40401; 0 if there was no response.</summary>
    public int ErrorCode => errorCode;

    /// <summary>True when the same call may succeed later.</summary>
    public bool IsRetriable =>
        Status is 0 or 408 or 429 or >= 500 && InnerException?.InnerException is not AuthenticationException;

    /// <summary>The HTTP status, which is the first three digits of the error code.</summary>
    internal int Status => (int)(StatusCode ?? 0);
}
