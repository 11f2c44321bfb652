using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata.Decisions;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Advances a standby from one <see cref="Checkpoint"/> to the next: first the records, then the positions, and then
/// the trims. Every prefix of that order is safe to promote, so a new controller just starts again. Not thread-safe.
/// </summary>
internal sealed class Checkpoints(string mirror, ICheckpointSource source, ICheckpointTarget target)
{
    /// <summary>A checkpoint that is older is reported with the partitions that hold it back.</summary>
    private const long UsualAgeMs = 30_000;

    private readonly long _startedAtMs = target.NowMs;
    private Checkpoint? _pending;
    private List<MirrorProblem> _readProblems = [];
    private List<MirrorProblem> _writeProblems = [];
    private List<string> _awaited = [];
    private long? _appliedAtMs;

    /// <summary>
    /// The sum of the awaited partitions' last stable offsets, and the time at which it last changed.
    /// </summary>
    private (long Sum, long AtMs) _progress = (0, target.NowMs);

    /// <summary>
    /// The time of the last complete checkpoint; null before the first. A schema is registered before its records are
    /// written, so the schemas need no place in the order, and only have to be as recent.
    /// </summary>
    internal long? CompleteAtMs =>
        (_appliedAtMs, target.SchemasCopiedAtMs) is ({ } applied, { } schemas) ? Math.Min(applied, schemas) : null;

    /// <summary>The number of groups whose positions were last copied; null before the first copy.</summary>
    internal int? Groups { get; private set; }

    /// <summary>The time at which those positions were read.</summary>
    internal long? GroupsReadAtMs { get; private set; }

    internal IEnumerable<MirrorProblem> Findings =>
        [
            .. _readProblems,
            .. _writeProblems,
            .. _awaited.Count > 0 && target.NowMs - (GroupsReadAtMs ?? _startedAtMs) > UsualAgeMs
                ? [(IsStalled ? Problems.CheckpointStalled : Problems.OffsetsHeld).For(_awaited)]
                : Array.Empty<MirrorProblem>(),
        ];

    internal bool AwaitsSchemas => target.NowMs - (target.SchemasCopiedAtMs ?? _startedAtMs) > UsualAgeMs;

    private bool IsStalled => target.NowMs - _progress.AtMs > UsualAgeMs;

    /// <summary>Returns the problems that the last copy had with these groups.</summary>
    internal IEnumerable<MirrorProblem> ProblemsOf(IEnumerable<SourceGroup> selected)
    {
        var ids = selected.Select(static group => group.Id).ToHashSet();
        return _writeProblems.Where(each => ids.Overlaps(each.Resources));
    }

    /// <summary>Drops what is pending for these topics, because a promotion is about to write newer values.</summary>
    internal void Discard(IReadOnlySet<string> topics) => _pending = _pending?.Without(topics);

    /// <summary>Applies the pending checkpoint if its records are copied, and then reads the next.</summary>
    internal async Task RunAsync(CancellationToken ct)
    {
        await TryApplyAsync(ct);
        if (_pending is { } pending && !IsObsolete(pending, await source.ReadEndsAsync(ct)))
            return;
        _pending = await ReadAsync(ct);
        await TryApplyAsync(ct);
    }

    /// <summary>Stores positions, and then trims the input that they have finished. Returns the problems.</summary>
    /// <param name="reports">The leaders' reports, gathered after the positions were read.</param>
    internal static async Task<List<MirrorProblem>> ApplyAsync(
        ICheckpointTarget target,
        Checkpoint checkpoint,
        MirrorReports reports,
        CancellationToken ct
    )
    {
        var problems = await target.WritePositionsAsync(checkpoint.Positions, reports, ct);
        if (!HasAllPositions(checkpoint, problems))
            return problems;
        var starts =
            from start in checkpoint.Starts
            join topic in checkpoint.Topics on start.Key.Topic equals topic.Name
            where start.Value > 0 && reports[start.Key].State == MirrorCondition.Copying
            select new MirroredOffset(topic.Name, topic.Id, start.Key.Partition, start.Value, "");
        await target.TrimAsync([.. starts], ct);
        return problems;
    }

    /// <summary>A group that has moved to this cluster needs no position from the source.</summary>
    private static bool HasAllPositions(Checkpoint checkpoint, List<MirrorProblem> writeProblems) =>
        !Problems.HasErrors(
            checkpoint
                .Positions.Problems.Concat(writeProblems)
                .Where(static each => each.Code != Problems.GroupDiffers.Code)
        );

    /// <summary>
    /// True if the source has lost records or topics that the checkpoint waits for, or the mirror now excludes them.
    /// </summary>
    private static bool IsObsolete(Checkpoint pending, SourceEnds current)
    {
        var unreadable = UnreadableOf(current).ToHashSet();
        return pending.Ends.Known.Any(end =>
            current.Known.TryGetValue(end.Key, out var offset) ? offset < end.Value : !unreadable.Contains($"{end.Key}")
        );
    }

    /// <summary>The offsets of such a copy say nothing about the source's records.</summary>
    private static bool HasOtherHistory(MirrorPartition copy) =>
        copy.State == MirrorCondition.Failed || copy.Problem?.IsLossAtSource() == true;

    /// <summary>A partition that the source has deleted has no output to wait for.</summary>
    private static IEnumerable<string> UnreadableOf(SourceEnds ends) =>
        ends.Unknown.Where(static each => each.Code != Problems.Deleted.Code).SelectMany(static each => each.Resources);

    /// <summary>
    /// By excluding a topic whose copy has failed, the operator lets the groups pass their output in it.
    /// </summary>
    private bool IsAwaited(string topic) =>
        !NamePatterns.AnyMatches(target.Image.Mirrors.GetValueOrDefault(mirror)?.ExcludedTopics ?? [], topic);

    private async Task<Checkpoint?> ReadAsync(CancellationToken ct)
    {
        var (readAtMs, topics) = (target.NowMs, MirrorDecisions.TopicsToPromote(target.Image, mirror, []));
        var starts = await source.ReadStartsAsync(topics, ct);
        var positions = await source.ReadPositionsAsync(topics, ct);
        var ends = await source.ReadEndsAsync(ct);
        (_readProblems, _awaited) = (
            positions.Problems,
            [.. UnreadableOf(ends).Where(each => IsAwaited(each[..each.LastIndexOf('-')]))]
        );
        if (_awaited.Count > 0)
            return null;

        // The source deletes a topic's offsets with the topic, which the copy's leaders may not have noticed yet.
        var deleted = topics
            .Select(static topic => topic.Name)
            .Except(ends.Known.Keys.Select(static each => each.Topic));
        return new Checkpoint(readAtMs, topics, starts, positions, ends).Without(deleted.ToHashSet());
    }

    private async Task TryApplyAsync(CancellationToken ct)
    {
        if (_pending is not { } checkpoint)
            return;
        var (reports, image) = (await target.GatherAsync(ct), target.Image);

        // A topic that was deleted here and copied again may have other records than the positions refer to.
        if (checkpoint.Topics.Exists(old => image.TryGetTopic(old.Name, out var topic) && topic.Id != old.Id))
        {
            _pending = null;
            return;
        }

        // A position is stored only for a copy that follows the source. Its new leader may not know that yet.
        var consumed = checkpoint.Positions.Groups.SelectMany(static each => each.Offsets.Keys).ToHashSet();

        // A transaction's offsets can be committed before its markers are written, so only stable records count.
        var outputs = new OutputProgress([
            .. from end in checkpoint.Ends.Known
            let copy = reports[end.Key]
            where IsAwaited(end.Key.Topic)
            where image.TopicsByName.GetValueOrDefault(end.Key.Topic)?.Mirror is not { PromotedAtMs: not 0 }
            let isCopied = end.Value == 0 || (!HasOtherHistory(copy) && copy.LastStableOffset?.Value >= end.Value)
            let isReady = !consumed.Contains(end.Key) || copy.State == MirrorCondition.Copying || HasOtherHistory(copy)
            select (end.Key.ToString(), isCopied && isReady ? checkpoint.ReadAtMs + 1 : 0),
        ]);
        _awaited = outputs.FindBehind(checkpoint.ReadAtMs);
        var awaited = checkpoint.Ends.Known.Keys.IntersectBy(_awaited, static each => each.ToString());
        var sum = awaited.Sum(each => reports[each].LastStableOffset?.Value ?? 0);
        if (_awaited.Count == 0 || sum != _progress.Sum)
            _progress = (sum, target.NowMs);
        if (_awaited.Count > 0)
            return;

        // The copy may have reached the ends with the records that replaced those of the positions.
        if (!await source.StillHasAsync(checkpoint.Ends, ct))
        {
            _pending = null;
            return;
        }

        _writeProblems = await ApplyAsync(target, checkpoint, reports, ct);
        var failed = _writeProblems.SelectMany(static each => each.Resources).ToHashSet();
        (_pending, GroupsReadAtMs) = (null, checkpoint.ReadAtMs);
        Groups = checkpoint.Positions.Groups.Count(each => !failed.Contains(each.Id));
        if (HasAllPositions(checkpoint, _writeProblems))
            _appliedAtMs = checkpoint.ReadAtMs;
    }
}
