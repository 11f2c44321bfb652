namespace RaftLog.Admin.Models;

/// <summary>A diagnosis based on observing the brokers for a period of time.</summary>
/// <param name="Answer">A short summary of the current state.</param>
/// <param name="Causes">The causes, most severe first; empty if nothing is wrong.</param>
/// <param name="Figures">The supporting measurements.</param>
/// <param name="WatchedMs">The length of the observation window.</param>
/// <param name="Missing">The data missing from this response, unless a cause already covers it.</param>
internal sealed record Explanation<TFigures>(
    string Answer,
    IReadOnlyList<Cause> Causes,
    IReadOnlyList<TFigures> Figures,
    long WatchedMs,
    IReadOnlyList<Gap> Missing
);

/// <summary>One cause of the observed state.</summary>
/// <param name="Severity">
/// An error does not resolve by itself, a warning should be investigated, and info is usually normal.
/// </param>
/// <param name="Code">A stable identifier for the kind of cause.</param>
/// <param name="Message">The cause.</param>
/// <param name="Evidence">The supporting observations, as sentences.</param>
/// <param name="Advice">The next step.</param>
/// <param name="Command">A POSIX shell command that performs or begins the next step.</param>
/// <param name="Broker">The affected broker, if any.</param>
internal sealed record Cause(
    Severity Severity,
    string Code,
    string Message,
    IReadOnlyList<string> Evidence,
    string Advice,
    string? Command = null,
    int? Broker = null
);

/// <summary>
/// A member of a partition's Raft group. Its log fields are null for a witness, or if its broker did not respond.
/// </summary>
/// <param name="Broker">The broker that hosts the member.</param>
/// <param name="Role">The member's Raft role.</param>
/// <param name="State">The replica's health. Without a leader, a healthy replica counts as behind.</param>
/// <param name="Term">The member's current term.</param>
/// <param name="EndOffset">The log end offset (exclusive), including uncommitted records.</param>
/// <param name="Bytes">The replica's size.</param>
/// <param name="SyncMs">The broker's mean fsync latency; null if there was no fsync.</param>
internal sealed record ReplicaLook(
    int Broker,
    MemberRole Role,
    ReplicaCondition State,
    int? Term,
    Int64Text? EndOffset,
    long? Bytes,
    double? SyncMs
);

/// <summary>A consumer group's progress in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedOffset">The next offset that the group will read.</param>
/// <param name="Lag">The end offset minus the committed offset.</param>
/// <param name="ReadPerSecond">The rate at which the committed offset advances.</param>
/// <param name="WrittenPerSecond">The rate at which the end offset advances.</param>
/// <param name="ClientId">The client.id of the assigned member.</param>
/// <param name="Host">The host of the assigned member.</param>
internal sealed record PositionTrend(
    string Topic,
    int Partition,
    Int64Text? CommittedOffset,
    long? Lag,
    double? ReadPerSecond,
    double? WrittenPerSecond,
    string? ClientId,
    string? Host
);

/// <summary>
/// A breakdown of produce latency on one broker. Phase times are means, and null if there were no produces.
/// </summary>
/// <param name="Broker">The broker.</param>
/// <param name="Batches">The number of accepted batches.</param>
/// <param name="BytesPerSecond">The throughput of accepted batches.</param>
/// <param name="HandlingMs">The time to decode and validate a request, across all topics.</param>
/// <param name="QueueMs">The time a batch waits in its partition's queue.</param>
/// <param name="DiskMs">The time a batch waits for the leader's disk.</param>
/// <param name="FollowersMs">The additional time a batch waits for followers after reaching the leader's disk.</param>
/// <param name="AnswerMs">The time a response waits for earlier responses and is written, across all topics.</param>
/// <param name="SlowestMs">The total queue, disk and follower time of the slowest batch.</param>
/// <param name="ThrottleMs">The highest total throttle time of any producer during the observation window.</param>
/// <param name="SyncMs">The mean fsync latency, including fsyncs of follower replicas.</param>
/// <param name="BusyPercent">The process's CPU usage as a percentage of all its processors.</param>
internal sealed record ProduceTime(
    int Broker,
    long Batches,
    long BytesPerSecond,
    double? HandlingMs,
    double? QueueMs,
    double? DiskMs,
    double? FollowersMs,
    double? AnswerMs,
    double? SlowestMs,
    double ThrottleMs,
    double? SyncMs,
    int BusyPercent
);
