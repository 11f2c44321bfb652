namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>An error, after RFC 9457.</summary>
/// <param name="Type">Always about:blank.</param>
/// <param name="Title">The name of the status.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Detail">What is wrong and what to do, for a person.</param>
/// <param name="Code">For a program: the name of Kafka's error code that means the same.</param>
internal sealed record ProblemAnswer(string Type, string Title, int Status, string Detail, string Code);
