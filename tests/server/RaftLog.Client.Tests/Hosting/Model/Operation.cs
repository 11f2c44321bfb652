namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>One step of a <see cref="Plan"/>. A partition number counts modulo the topic's current size.</summary>
internal abstract record Operation
{
    /// <summary>
    /// Several callers send on one producer at once, in the background. <paramref name="Seed"/> chooses their records.
    /// </summary>
    internal sealed record Send(int Producer, SendStyle Style, int Callers, int Records, int Seed) : Operation;

    /// <summary>
    /// Another program writes a record with a timestamp that <see cref="DateTimeOffset"/> cannot hold.
    /// </summary>
    internal sealed record SendOddTimestamp(int Partition, long Timestamp) : Operation;

    internal sealed record Join(string Member) : Operation;

    internal sealed record Leave(string Member, bool Crashes) : Operation;

    /// <summary>A reader reads the topic in the background: to its current end, or until the run ends.</summary>
    internal sealed record Read(string Reader, bool Follows) : Operation;

    /// <summary>Reads a topic that has a backlog in every partition, one batch in each fetch.</summary>
    internal sealed record ReadBacklog(bool UsesReader) : Operation;

    /// <summary>Cuts a client off from a broker (0 for all), for some comma-separated APIs (empty for all).</summary>
    internal sealed record CutOff(string Client, int Broker, bool IsSilent, string Apis) : Operation;

    /// <summary>A member loses its coordinator but not the leaders, and a session timeout passes.</summary>
    internal sealed record ExpireMember(string Member, bool IsSilent) : Operation;

    internal sealed record FailRequests(string Api, string Error, int Times) : Operation;

    internal sealed record LoseResponses(string Api, int Times) : Operation;

    internal sealed record ResetConnections(int Broker) : Operation;

    /// <summary>Takes a broker down, after bringing back the one that was down.</summary>
    internal sealed record TakeDown(int Broker, Outage Outage) : Operation;

    internal sealed record MoveLeader(int Partition) : Operation;

    internal sealed record AddPartition : Operation;

    /// <summary>
    /// Deletes, creates and refills the topic. With <paramref name="Unnoticed"/> the members cannot fetch meanwhile.
    /// </summary>
    internal sealed record RecreateTopic(bool Unnoticed) : Operation;

    internal sealed record Wait(int Ticks) : Operation;

    internal sealed record Heal : Operation;

    /// <summary>Heals everything, and waits until every acknowledged record is processed and committed.</summary>
    internal sealed record Converge : Operation;
}

internal enum SendStyle
{
    AwaitEach,
    AwaitAll,
    EnqueueAndFlush,
}

internal enum Outage
{
    Stop,
    Crash,
    Isolate,
}
