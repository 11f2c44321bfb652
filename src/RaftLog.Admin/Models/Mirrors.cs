using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>
/// The state of a mirrored partition. A topic or mirror has the first state that any of its partitions has.
/// </summary>
[JsonConverter(typeof(CamelCaseEnumConverter<MirrorCondition>))]
internal enum MirrorCondition
{
    /// <summary>
    /// The source's log does not continue the copy. An operator must promote the topic or copy it again.
    /// </summary>
    Failed,

    /// <summary>Nothing is copied until a problem is solved.</summary>
    Blocked,

    /// <summary>No leader has reported the partition.</summary>
    Unknown,

    /// <summary>The leader has not yet connected to the source and compared the logs.</summary>
    Starting,

    /// <summary>The partition follows the source.</summary>
    Copying,

    /// <summary>An operator has stopped the mirror.</summary>
    Stopped,

    /// <summary>The leader has yet to make the partition writable.</summary>
    Promoting,

    /// <summary>The partition is writable.</summary>
    Promoted,
}

/// <summary>The cluster's mirrors.</summary>
/// <param name="Items">The mirrors, by the name of their source.</param>
/// <param name="Sources">The names in the responding broker's <c>mirrorSources</c>.</param>
/// <param name="Missing">The brokers that did not respond.</param>
internal sealed record MirrorList(
    IReadOnlyList<MirrorDetail> Items,
    IReadOnlyList<string> Sources,
    IReadOnlyList<Gap> Missing
);

/// <summary>The topics and groups that are copied from one source.</summary>
/// <param name="Source">The source's name in <c>mirrorSources</c>.</param>
/// <param name="State">The worst state of its partitions.</param>
/// <param name="ClusterId">The source's cluster id.</param>
/// <param name="Settings">The selection and limits.</param>
/// <param name="Lag">The number of offsets that the source has and this cluster lacks; null if unknown.</param>
/// <param name="LagMs">
/// The longest time for which a partition has not been known to be complete; null if unknown.
/// </param>
/// <param name="Groups">The number of groups whose offsets are copied; null if unknown.</param>
/// <param name="GroupsCopiedAt">
/// The time of the last copy of group offsets, in Unix milliseconds; null if unknown.
/// </param>
/// <param name="Topics">The mirrored topics, and those promoted within the last hour.</param>
/// <param name="Problems">The problems of the source, topics, partitions and groups.</param>
/// <param name="CheckpointAt">
/// The time of the last complete checkpoint, in Unix milliseconds; null if unknown. A forced promotion can lose later
/// records, and repeats later work.
/// </param>
internal sealed record MirrorDetail(
    string Source,
    MirrorCondition State,
    string ClusterId,
    MirrorSettings Settings,
    long? Lag,
    long? LagMs,
    int? Groups,
    long? GroupsCopiedAt,
    IReadOnlyList<MirrorTopic> Topics,
    IReadOnlyList<MirrorProblem> Problems,
    long? CheckpointAt = null
);

/// <summary>A mirrored topic.</summary>
/// <param name="Name">The topic's name in both clusters.</param>
/// <param name="State">The worst state of its partitions.</param>
/// <param name="PartitionCount">The number of partitions.</param>
/// <param name="Lag">The sum over its partitions; null if one is unknown.</param>
/// <param name="LagMs">The maximum over its partitions; null if one is unknown.</param>
/// <param name="Partitions">The partitions; null unless they were requested.</param>
internal sealed record MirrorTopic(
    string Name,
    MirrorCondition State,
    int PartitionCount,
    long? Lag,
    long? LagMs,
    IReadOnlyList<MirrorPartition>? Partitions
);

/// <summary>A mirrored partition, as its leader reports it.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="State">The state.</param>
/// <param name="EndOffset">The end of the copied and committed records.</param>
/// <param name="SourceEndOffset">The source's high watermark when the leader last saw it; null if it has not.</param>
/// <param name="Lag">The difference between the two ends; null while the source's end is not current.</param>
/// <param name="LagMs">The time since completeAt, or since the leader began to copy; null after the promotion.</param>
/// <param name="CompleteAt">
/// The last time at which all of the source's records were copied, in Unix milliseconds.
/// </param>
/// <param name="LastStableOffset">
/// The first offset of a copied transaction that has no marker yet, or else endOffset.
/// </param>
/// <param name="AbortedTransactions">The number of open transactions that the promotion aborted.</param>
/// <param name="Problem">
/// The reason that nothing is copied, or that the source has more records after the promotion.
/// </param>
/// <param name="Aborted">The transactions that the promotion aborted, as far as the leader still knows them.</param>
/// <param name="NewestRecordAt">The largest timestamp of the records on the leader's disk.</param>
internal sealed record MirrorPartition(
    string Topic,
    int Partition,
    MirrorCondition State,
    Int64Text? EndOffset = null,
    Int64Text? SourceEndOffset = null,
    long? Lag = null,
    long? LagMs = null,
    long? CompleteAt = null,
    Int64Text? LastStableOffset = null,
    int AbortedTransactions = 0,
    MirrorProblem? Problem = null,
    IReadOnlyList<MirrorTransaction>? Aborted = null,
    long? NewestRecordAt = null
)
{
    internal bool HasOpenTransaction => LastStableOffset?.Value < EndOffset?.Value;
}

/// <summary>A transaction that was open in a partition at its promotion.</summary>
/// <param name="ProducerId">The producer id at the source.</param>
/// <param name="FirstOffset">The offset of its first record in the partition.</param>
internal sealed record MirrorTransaction(Int64Text ProducerId, Int64Text FirstOffset);

/// <summary>A problem of a mirror, or an obstacle to its start or promotion.</summary>
/// <param name="Severity">An error prevents a start and a promotion, unless they are forced.</param>
/// <param name="Code">The kind of problem.</param>
/// <param name="Message">The problem, as sentences.</param>
/// <param name="Advice">The next step.</param>
/// <param name="Resources">The affected topics, partitions, groups or users; empty for the whole mirror.</param>
/// <param name="IsTransient">
/// True if the problem ends by itself or when the source's clients stop, so that a promotion can wait for that.
/// </param>
internal sealed record MirrorProblem(
    Severity Severity,
    string Code,
    string Message,
    string Advice,
    IReadOnlyList<string> Resources,
    bool IsTransient = false
)
{
    /// <summary>Merges problems that differ only in their resources, and puts errors first.</summary>
    internal static List<MirrorProblem> Merge(IEnumerable<MirrorProblem> problems) =>
        [
            .. problems
                .GroupBy(static each => (each.Severity, each.Code, each.Message, each.Advice))
                .Select(static same =>
                    same.First() with
                    {
                        Resources = [.. same.SelectMany(static each => each.Resources).Distinct()],
                    }
                )
                .OrderByDescending(static each => each.Severity),
        ];

    /// <summary>True for a problem of partitions whose copied records the source may lack.</summary>
    internal bool IsLossAtSource() => Code is "deleted" or "recreated" or "diverged" or "sourceBehind";

    internal MirrorProblem For(params IEnumerable<string> resources) => this with { Resources = [.. resources] };
}

/// <summary>
/// A mirror's selection and limits. In a request, null keeps the current value, or takes the default.
/// </summary>
/// <param name="Topics">The topics to copy. In a pattern, * stands for any text. The default is all.</param>
/// <param name="ExcludedTopics">The patterns of the topics to leave out.</param>
/// <param name="Groups">The patterns of the groups whose offsets are copied. The default is all.</param>
/// <param name="ReplicationFactor">The replication factor of new topics; -1 for the source's.</param>
/// <param name="BytesPerSecondMax">The limit on the bytes per second that each broker fetches; 0 for none.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record MirrorSettings(
    IReadOnlyList<string>? Topics = null,
    IReadOnlyList<string>? ExcludedTopics = null,
    IReadOnlyList<string>? Groups = null,
    short? ReplicationFactor = null,
    long? BytesPerSecondMax = null
);

/// <summary>A request to start a mirror, to resume it, or to change its settings.</summary>
/// <param name="Settings">The settings to change.</param>
/// <param name="Force">True to start although the check finds errors.</param>
/// <param name="DryRun">True to only check.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record MirrorStart(MirrorSettings? Settings = null, bool Force = false, bool DryRun = false);

/// <summary>A request to pause a mirror.</summary>
/// <param name="DryRun">True to only validate the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record MirrorStop(bool DryRun = false);

/// <summary>A request to make mirrored topics writable, unless a check fails.</summary>
/// <param name="Topics">The patterns of the topics; null for all, which also ends the mirror.</param>
/// <param name="Force">True to promote despite all obstacles.</param>
/// <param name="DryRun">True to only list the obstacles.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record MirrorPromotion(IReadOnlyList<string>? Topics = null, bool Force = false, bool DryRun = false);

/// <summary>The outcome of starting, stopping or promoting a mirror.</summary>
/// <param name="IsApplied">False after a dry run, and if errors prevented the change.</param>
/// <param name="Topics">The topics that the change covers.</param>
/// <param name="Groups">
/// The groups that have offsets in those topics at the source. A promotion omits those that keep their offsets here.
/// </param>
/// <param name="Problems">The problems that were found.</param>
internal sealed record MirrorReceipt(
    bool IsApplied,
    IReadOnlyList<string> Topics,
    IReadOnlyList<string> Groups,
    IReadOnlyList<MirrorProblem> Problems
);
