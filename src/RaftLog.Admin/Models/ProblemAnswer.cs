namespace RaftLog.Admin.Models;

/// <summary>An error response in RFC 9457 format.</summary>
/// <param name="Type">Always about:blank.</param>
/// <param name="Title">The HTTP reason phrase.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Detail">A human-readable description of the problem and its fix.</param>
/// <param name="Code">The name of the equivalent Kafka error code, for programs.</param>
internal sealed record ProblemAnswer(string Type, string Title, int Status, string Detail, string Code);
