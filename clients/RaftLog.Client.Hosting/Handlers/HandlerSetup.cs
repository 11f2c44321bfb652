using RaftLog.Client.Hosting.Setup;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The parts of a handler whose options are valid.</summary>
/// <param name="Loops">The handler's group members: one, and one more for each retry topic.</param>
/// <param name="Subscription">The handler's group and topics.</param>
internal sealed record HandlerSetup(IReadOnlyList<IHandlerLoop> Loops, Subscription Subscription)
{
    /// <summary>The topic that the application writes dead letters to; null for none.</summary>
    internal string? DeadLetterTopic { get; init; }

    /// <summary>The processing time after which a record is reported.</summary>
    internal TimeSpan StuckAfter { get; init; }

    /// <summary>The time after which a backlog that does not move is reported.</summary>
    internal TimeSpan BacklogTimeout { get; init; }

    internal IReadOnlyList<SetupMonitor> Monitors { get; init; } = [];
}
