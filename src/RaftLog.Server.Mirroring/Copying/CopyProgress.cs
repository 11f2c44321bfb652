namespace RaftLog.Server.Mirroring.Copying;

/// <summary>A leader's knowledge of one partition at the source. It is not replicated. Thread-safe.</summary>
/// <param name="nowMs">The time at which this broker began to copy the partition.</param>
internal sealed class CopyProgress(long nowMs)
{
    /// <summary>Errors that a new source leader causes are reported only if they last this long.</summary>
    private const long GraceMs = 3000;

    /// <summary>An end of the source that was seen longer ago gives no lag.</summary>
    private const long CurrentMs = 15_000;

    private readonly Lock _gate = new();
    private readonly long _startedAtMs = nowMs;
    private (long Offset, long SeenAtMs)? _sourceEnd;
    private (long Offset, long SeenAtMs)? _awaitedEnd;
    private long? _completeAtMs;
    private (MirrorProblem Problem, long ReportedFromMs)? _problem;
    private bool _isCopying;

    internal long? CompleteAtMs
    {
        get
        {
            lock (_gate)
                return _completeAtMs;
        }
    }

    /// <summary>Records a successful fetch, after its batches were appended.</summary>
    /// <param name="logEnd">The end of the copy's committed records.</param>
    /// <param name="sourceEnd">The high watermark in the response.</param>
    /// <param name="sentAtMs">The time of the request.</param>
    internal void Fetched(long logEnd, long sourceEnd, long sentAtMs)
    {
        lock (_gate)
        {
            (_sourceEnd, _problem, _isCopying) = ((sourceEnd, sentAtMs), null, true);

            // A copy that never quite catches up is still complete as of the time at which the source had its end.
            if (logEnd >= sourceEnd)
                (_completeAtMs, _awaitedEnd) = (sentAtMs, null);
            else if (_awaitedEnd is not { } awaited)
                _awaitedEnd = _sourceEnd;
            else if (logEnd >= awaited.Offset)
                (_completeAtMs, _awaitedEnd) = (awaited.SeenAtMs, _sourceEnd);
        }
    }

    /// <summary>Records the source's end, even if nothing is copied.</summary>
    internal void Saw(long sourceEnd, long seenAtMs)
    {
        lock (_gate)
            _sourceEnd = (sourceEnd, seenAtMs);
    }

    /// <summary>Records that the source no longer has the topic whose end was seen.</summary>
    internal void ForgetSourceEnd()
    {
        lock (_gate)
            _sourceEnd = null;
    }

    /// <summary>Records that the logs must be compared before the copy counts as following the source.</summary>
    internal void Interrupted()
    {
        lock (_gate)
            _isCopying = false;
    }

    internal void Blocked(MirrorProblem problem, long nowMs, bool isTransient)
    {
        lock (_gate)
        {
            var reportedFromMs = isTransient ? nowMs + GraceMs : nowMs;

            // An outage must not hide from a forced promotion that the source has lost the records.
            if (problem.IsLossAtSource() || !HasLastingLoss(nowMs))
                _problem = (problem, Math.Min(reportedFromMs, _problem?.ReportedFromMs ?? long.MaxValue));
            _isCopying = false;
        }
    }

    /// <summary>Adds this knowledge to a partition's report.</summary>
    internal MirrorPartition AddTo(MirrorPartition report, long nowMs)
    {
        lock (_gate)
        {
            var isRunning = report.State == MirrorCondition.Starting;
            var problem = isRunning && _problem?.ReportedFromMs <= nowMs ? _problem?.Problem : report.Problem;
            var isCurrent =
                nowMs - _sourceEnd?.SeenAtMs <= CurrentMs
                && (isRunning ? _isCopying : report.State == MirrorCondition.Promoted);
            var completeAtMs = _completeAtMs ?? report.CompleteAt;
            var lag = _sourceEnd?.Offset - report.EndOffset?.Value;
            return report with
            {
                State =
                    !isRunning ? report.State
                    : problem is not null
                        ? problem == Problems.Recreated ? MirrorCondition.Failed
                            : MirrorCondition.Blocked
                    : _isCopying ? MirrorCondition.Copying
                    : MirrorCondition.Starting,
                SourceEndOffset = _sourceEnd is { } end ? new Int64Text(end.Offset) : null,
                Lag = isCurrent && lag is { } known ? Math.Max(0, known) : null,
                LagMs =
                    report.State < MirrorCondition.Promoting
                        ? Math.Max(0, nowMs - (completeAtMs ?? _startedAtMs))
                        : null,
                CompleteAt = completeAtMs,
                Problem = report.State == MirrorCondition.Promoted && lag > 0 ? Problems.SourceAhead : problem,
            };
        }
    }

    private bool HasLastingLoss(long nowMs) =>
        _problem is var (problem, reportedFromMs) && problem.IsLossAtSource() && reportedFromMs <= nowMs;
}
