namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The answer to a question about a cluster, from watching its brokers for a while.</summary>
/// <param name="Answer">How things are, in a few sentences.</param>
/// <param name="Causes">Why, the weightiest first; empty when nothing is wrong.</param>
/// <param name="Figures">The numbers behind it.</param>
/// <param name="WatchedMs">For how long the brokers were watched.</param>
/// <param name="Missing">What the answer lacks, unless that is among the causes.</param>
internal sealed record Explanation<TFigures>(string Answer, IReadOnlyList<Cause> Causes, IReadOnlyList<TFigures> Figures, long WatchedMs, IReadOnlyList<Gap> Missing);

/// <summary>A reason why something is as it is.</summary>
/// <param name="Severity">An error does not end by itself, a warning deserves a look, and info is mostly usual.</param>
/// <param name="Code">A stable word for the kind of cause.</param>
/// <param name="Message">The cause.</param>
/// <param name="Evidence">What was seen, in sentences.</param>
/// <param name="Advice">The next step.</param>
/// <param name="Command">A line for a POSIX shell that takes this step, or begins it.</param>
/// <param name="Broker">The broker it is about, if one.</param>
internal sealed record Cause(Severity Severity, string Code, string Message, IReadOnlyList<string> Evidence, string Advice, string? Command = null, int? Broker = null);

/// <summary>A member of a partition's Raft group. Figures are null where its broker did not answer, and for a witness.</summary>
/// <param name="Broker">Where it is.</param>
/// <param name="Role">What it is in the group.</param>
/// <param name="State">How it does; without a leader, a sound replica counts as behind.</param>
/// <param name="Term">The term it is in.</param>
/// <param name="EndOffset">The exclusive end of its log, committed or not.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="SyncMs">How long a sync of its broker's disk took, on average; null without one.</param>
internal sealed record ReplicaLook(int Broker, MemberRole Role, ReplicaCondition State, int? Term, Int64Text? EndOffset, long? Bytes, double? SyncMs);

/// <summary>How a consumer group gets on in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedOffset">The next offset that it reads.</param>
/// <param name="Lag">How far that is from the end.</param>
/// <param name="ReadPerSecond">How fast the committed offset moves.</param>
/// <param name="WrittenPerSecond">How fast the end does.</param>
/// <param name="ClientId">The client.id of the member that reads it.</param>
/// <param name="Host">Where that member connects from.</param>
internal sealed record PositionTrend(
    string Topic, int Partition, Int64Text? CommittedOffset, long? Lag, double? ReadPerSecond, double? WrittenPerSecond, string? ClientId, string? Host);

/// <summary>Where produces spend their time on a broker. Times are means, and null without a produce.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Batches">How many batches it took.</param>
/// <param name="BytesPerSecond">Their size.</param>
/// <param name="HandlingMs">Decoding and checking a request, of any topic.</param>
/// <param name="QueueMs">A batch waits for its turn in its partition.</param>
/// <param name="DiskMs">It waits for the leader's disk.</param>
/// <param name="FollowersMs">It waits for followers, after the leader's disk has it.</param>
/// <param name="AnswerMs">The answer waits for those before it, and is written; of any topic.</param>
/// <param name="SlowestMs">Queue, disk and followers of the slowest batch.</param>
/// <param name="ThrottleMs">The longest that a quota kept one producer waiting, over the whole time.</param>
/// <param name="SyncMs">A sync of its disk, also as a follower.</param>
/// <param name="BusyPercent">How much of its processors the process has used.</param>
internal sealed record ProduceTime(
    int Broker, long Batches, long BytesPerSecond, double? HandlingMs, double? QueueMs, double? DiskMs, double? FollowersMs, double? AnswerMs, double? SlowestMs,
    double ThrottleMs, double? SyncMs, int BusyPercent);
