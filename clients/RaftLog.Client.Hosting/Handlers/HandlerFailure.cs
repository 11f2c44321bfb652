namespace RaftLog.Client.Hosting.Handlers;

/// <summary>A failed attempt at one record.</summary>
/// <param name="Reason">The exception.</param>
/// <param name="IsDeserialization">
/// True if the record cannot be deserialized, so a retry would fail the same way.
/// </param>
internal sealed record HandlerFailure(Exception Reason, bool IsDeserialization);
