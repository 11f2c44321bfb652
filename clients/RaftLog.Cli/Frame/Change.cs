namespace RaftLog.Cli;

/// <summary>Something that a verb is about to do.</summary>
/// <param name="Plan">What, to follow "This will" and "Would": <c>delete topic orders with 6 records</c>.</param>
/// <param name="Done">The sentence for afterwards: <c>Deleted topic orders.</c></param>
/// <param name="Row">The same for scripts; it gets a <c>status</c>. People see the tables in it as a preview.</param>
/// <param name="Apply">Does it. It may add to <paramref name="Row"/>.</param>
internal sealed record Change(string Plan, string Done, Row Row, Func<Task> Apply);
