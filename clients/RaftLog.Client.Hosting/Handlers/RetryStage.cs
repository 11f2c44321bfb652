namespace RaftLog.Client.Hosting.Handlers;

/// <summary>One step on a failing record's way through a handler's topics and retry topics.</summary>
/// <param name="Source">The retry topic that the stage consumes; null for the handler's own topics.</param>
/// <param name="Next">The retry topic for the records that fail in this stage; null for the last stage.</param>
internal sealed record RetryStage(RetryTopic? Source, RetryTopic? Next)
{
    internal static IEnumerable<RetryStage> AllOf(IReadOnlyList<RetryTopic> topics) =>
        Enumerable
            .Range(0, topics.Count + 1)
            .Select(i => new RetryStage(topics.ElementAtOrDefault(i - 1), topics.ElementAtOrDefault(i)));

    /// <summary>The time until a record is due. A timestamp in the future does not extend the delay.</summary>
    internal TimeSpan DelayOf(DateTimeOffset timestamp, DateTimeOffset now) =>
        Source is null ? TimeSpan.Zero
        : timestamp >= now ? Source.Delay
        : Source.Delay - (now - timestamp);
}
