using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Copies group offsets while a mirror runs. It holds them back until every record is copied that the source had when
/// they were read. After a forced promotion, a group would otherwise skip input whose output is lost. Not thread-safe.
/// </summary>
internal sealed class OffsetRounds(
    TopicFollower topics,
    GroupFollower groups,
    MirrorCalls calls,
    MirrorServices services
)
{
    /// <summary>Offsets that are older are reported as held back.</summary>
    private const long UsualDelayMs = 30_000;

    private readonly long _startedAtMs = services.NowMs;
    private Held? _held;
    private List<MirrorProblem> _readProblems = [];
    private List<MirrorProblem> _writeProblems = [];
    private List<string> _awaited = [];

    /// <summary>The number of groups in the last copy; null before the first.</summary>
    internal int? Groups { get; private set; }

    /// <summary>The time at which the offsets of the last copy were read.</summary>
    internal long? CopiedAtMs { get; private set; }

    internal IEnumerable<MirrorProblem> Findings =>
        [
            .. _readProblems,
            .. _writeProblems,
            .. _awaited.Count > 0 && services.NowMs - (CopiedAtMs ?? _startedAtMs) > UsualDelayMs
                ? [Problems.OffsetsHeld.For(_awaited)]
                : Array.Empty<MirrorProblem>(),
        ];

    /// <summary>Returns the problems that the last copy had with these groups.</summary>
    internal IEnumerable<MirrorProblem> ProblemsOf(IEnumerable<SourceGroup> selected)
    {
        var ids = selected.Select(static group => group.Id).ToHashSet();
        return _writeProblems.Where(each => ids.Overlaps(each.Resources));
    }

    /// <summary>Drops the held offsets in these topics, because newer ones are about to be written.</summary>
    internal void Discard(IReadOnlySet<string> names)
    {
        if (_held is not null)
            _held = _held with { Survey = _held.Survey.Without(names) };
    }

    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task RunAsync(MirrorImage mirror, SourceMetadata metadata, CancellationToken ct)
    {
        await TryWriteAsync(ct);
        if (_held is { } held && !await IsTruncatedAsync(held, metadata, ct))
            return;
        _held = await ReadAsync(mirror, metadata, ct);
        await TryWriteAsync(ct);
    }

    /// <summary>True for a partition that only an operator can bring back.</summary>
    private static bool IsLost(MirrorProblem? problem) =>
        problem?.Code == Problems.Deleted.Code || problem?.Code == Problems.Recreated.Code;

    private async Task<Held?> ReadAsync(MirrorImage mirror, SourceMetadata metadata, CancellationToken ct)
    {
        var (readAtMs, mirrored) = (
            services.NowMs,
            MirrorDecisions.TopicsToPromote(services.Cluster.Image, mirror.Source, [])
        );
        var survey = await groups.ReadAsync(
            mirror,
            metadata,
            mirrored.Select(static topic => topic.Name).ToHashSet(),
            requireStable: false,
            ct
        );
        List<MirrorProblem> unknownEnds = [];
        var hasOffsets = survey.Groups.Count > 0 || survey.Removed.Count > 0;
        var ends = await topics.ReadEndsAsync(metadata, hasOffsets ? mirrored : [], unknownEnds, ct);
        (_readProblems, _awaited) = (
            survey.Problems,
            [.. unknownEnds.Where(static each => !IsLost(each)).SelectMany(static each => each.Resources)]
        );
        if (_awaited.Count > 0)
            return null;

        // The source deletes a topic's offsets with the topic, which the copy's leaders may not have noticed yet.
        var lost = mirrored.Select(static topic => topic.Name).Except(ends.Keys.Select(static each => each.Topic));
        return new(survey.Without(lost.ToHashSet()), mirrored, ends, readAtMs);
    }

    /// <summary>
    /// True if the source has lost records that the offsets wait for. The copy does not diverge if it never had them.
    /// </summary>
    private async Task<bool> IsTruncatedAsync(Held held, SourceMetadata metadata, CancellationToken ct) =>
        (await topics.ReadEndsAsync(metadata, held.Topics, problems: [], ct)).Any(end =>
            end.Value < held.Ends.GetValueOrDefault(end.Key)
        );

    private async Task TryWriteAsync(CancellationToken ct)
    {
        if (_held is not { } held)
            return;
        var (reports, image) = (await calls.GatherAsync(ct), services.Cluster.Image);

        // A topic that was deleted here and copied again may have other records than the offsets refer to.
        if (held.Topics.Exists(old => image.TryGetTopic(old.Name, out var topic) && topic.Id != old.Id))
        {
            _held = null;
            return;
        }

        // A transaction's offsets can be committed before its markers are written.
        var outputs = new OutputProgress([
            .. from end in held.Ends
            let copy = reports[end.Key]
            where image.TryGetTopic(end.Key.Topic, out var topic) && topic.IsMirrored
            where copy.State != MirrorCondition.Failed && !IsLost(copy.Problem)
            select (end.Key.ToString(), copy.LastStableOffset?.Value >= end.Value ? held.ReadAtMs + 1 : 0),
        ]);
        _awaited = outputs.FindBehind(held.ReadAtMs);
        if (_awaited.Count > 0)
            return;
        _writeProblems = await groups.WriteAsync(held.Survey, reports, ct);
        var failed = _writeProblems.SelectMany(static each => each.Resources).ToHashSet();
        (_held, Groups, CopiedAtMs) = (
            null,
            held.Survey.Groups.Count(each => !failed.Contains(each.Id)),
            held.ReadAtMs
        );
    }

    /// <summary>Offsets, their topics, and the source's high watermarks just after they were read.</summary>
    private sealed record Held(
        GroupSurvey Survey,
        List<TopicImage> Topics,
        Dictionary<TopicPartition, long> Ends,
        long ReadAtMs
    );
}
