namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The parts of a handler whose options are valid.</summary>
/// <param name="Loops">The handler's group members: one, and one more for each retry topic.</param>
/// <param name="Topics">The topics that are reported if they are missing.</param>
/// <param name="DeadLetterTopic">The topic that the application writes dead letters to; null for none.</param>
/// <param name="StuckAfter">The processing time after which a record is reported.</param>
internal sealed record HandlerSetup(
    IReadOnlyList<IHandlerLoop> Loops,
    IReadOnlyCollection<string> Topics,
    string? DeadLetterTopic,
    TimeSpan StuckAfter
);
