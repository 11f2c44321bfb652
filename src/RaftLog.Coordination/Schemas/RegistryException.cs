namespace RaftLog.Coordination.Schemas;

/// <summary>A schema registry request failed. Blast radius: that request.</summary>
/// <remarks>Clients match on the first words of some messages, such as "Subject 'x' not found".</remarks>
public sealed class RegistryException(RegistryError error, string message) : Exception(message)
{
    /// <summary>The response's <c>error_code</c>.</summary>
    public RegistryError Error => error;
}

#pragma warning disable CS1591 // The names are the documentation.

/// <summary>The error codes of Confluent's REST API. The first three digits are the HTTP status.</summary>
public enum RegistryError
{
    BadRequest = 400,
    Unauthenticated = 401,
    UnknownRoute = 404,
    MethodNotAllowed = 405,
    IncompatibleSchema = 409,
    RequestTooLarge = 413,
    TooManyRequests = 429,
    InternalError = 500,
    Unavailable = 503,
    Forbidden = 40301,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    SubjectConfigNotFound = 40408,
    SubjectModeNotFound = 40409,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidCompatibility = 42203,
    InvalidMode = 42204,
    OperationNotPermitted = 42205,
    ReferenceExists = 42206,
    InvalidSubject = 42208,
    InvalidRuleSet = 42210,
    StoreError = 50001,
    TimedOut = 50002,
}
