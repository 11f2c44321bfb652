using System.Collections.Concurrent;
using RaftLog.Client.Processing;
using RaftLog.Client.Serialization;

namespace RaftLog.Client.Hosting.Health;

/// <summary>Tracks one handler's problems for the health check. Thread-safe.</summary>
/// <param name="handler">The handler's type name.</param>
/// <param name="client">The client for the handler's cluster.</param>
internal sealed class HandlerStatus(string handler, RaftLogClient client) : IProcessingMonitor
{
    private readonly ConcurrentDictionary<(TopicPartition Partition, long Offset), string> _stalled = new();
    private readonly ConcurrentDictionary<(TopicPartition Partition, long Offset), long> _begun = new();
    private readonly ConcurrentDictionary<PartitionsChange, long> _callbacks = new();
    private readonly ConcurrentDictionary<string, bool> _missing = new();
    private readonly ConcurrentDictionary<object, string> _commitFailures = new();
    private readonly ConcurrentDictionary<object, string?> _setupProblems = new();
    private readonly ConcurrentDictionary<object, string?> _advice = new();
    private volatile ConsumeFailure? _consumeFailure;
    private volatile ConsumeFailure? _partialFailure;

    internal string Handler => handler;

    /// <summary>The duration after which an attempt or a partition callback is reported as possibly stuck.</summary>
    internal TimeSpan StuckAfter { get; set; } = TimeSpan.MaxValue;

    /// <summary>The duration after which a backlog that does not move is reported.</summary>
    internal TimeSpan BacklogTimeout { get; set; } = TimeSpan.MaxValue;

    internal ProgressRule Progress { get; } = new(client.Options.TimeProvider);

    public void CountAttempt(TopicPartition partition, long offset, Exception? failure) =>
        Progress.CountAttempt(partition, offset, failure);

    public void BeginProcessing(TopicPartition partition, long offset) =>
        _begun[(partition, offset)] = client.Options.TimeProvider.GetTimestamp();

    public void EndProcessing(TopicPartition partition, long offset) => _begun.TryRemove((partition, offset), out _);

    internal void BeginCallback(PartitionsChange change) =>
        _callbacks[change] = client.Options.TimeProvider.GetTimestamp();

    internal void EndCallback(PartitionsChange change) => _callbacks.TryRemove(change, out _);

    public void SetStalled(TopicPartition partition, long offset, string reason) =>
        _stalled[(partition, offset)] = reason;

    public void ClearStalled(TopicPartition partition, long offset) => _stalled.TryRemove((partition, offset), out _);

    public void SetConsumeFailure(string reason) => SetConsumeFailure(reason, isOver: static () => false);

    internal void SetConsumeFailure(string reason, Func<bool> isOver) =>
        _consumeFailure = new ConsumeFailure(reason, client.Options.TimeProvider.GetTimestamp(), isOver);

    internal void SetPartialFailure(string reason, Func<bool> isOver) =>
        _partialFailure = new ConsumeFailure(reason, client.Options.TimeProvider.GetTimestamp(), isOver);

    /// <summary>Records why a committer's transactions keep failing. Each retry topic has its own committer.</summary>
    internal void SetCommitFailure(object committer, string reason) => _commitFailures[committer] = reason;

    internal void ClearCommitFailure(object committer) => _commitFailures.TryRemove(committer, out _);

    /// <summary>Records the result of a check of the setup; null for no problem.</summary>
    internal void SetSetupProblem(object check, string? problem, bool isAdvisory = false) =>
        (isAdvisory ? _advice : _setupProblems)[check] = problem;

    /// <summary>Records the members that serdes would lose.</summary>
    internal void CheckSerdes(bool isWriting, params object?[] serdes)
    {
        foreach (var problem in SerdeChecks.FindProblems(isWriting, serdes))
            SetSetupProblem(problem, problem);
    }

    internal void SetTopicMissing(string topic) => _missing[topic] = true;

    internal void ClearTopicMissing(string topic) => _missing.TryRemove(topic, out _);

    public void ClearConsumeFailure()
    {
        if (_consumeFailure is not null)
            _consumeFailure = null;
    }

    /// <summary>Describes the current problem, or returns null if there is none.</summary>
    internal string? Describe()
    {
        foreach (var ((partition, offset), reason) in _stalled)
        {
            var others = _stalled.Count > 1 ? $" (and {_stalled.Count - 1} others)" : "";
            return $"{handler}: {partition} is stalled at offset {offset}{others}, which {reason}";
        }

        if (_commitFailures.Values.FirstOrDefault() is { } failure)
            return $"{handler}: commits are failing. {failure}";

        return ReasonUnlessOver(_consumeFailure) is { } cause ? $"{handler}: consuming failed. {cause}" : null;
    }

    /// <summary>Describes the problems that do not stop the handler, or not certainly.</summary>
    internal IEnumerable<string> DescribeWarnings()
    {
        string?[] warnings =
        [
            DescribeMissing(),
            DescribeSlow() ?? Named(Progress.DescribeStuckBacklog(BacklogTimeout)),
            Named(Progress.DescribeFailures()),
            DescribePartialFailure(),
            .. _setupProblems.Values.Select(Named),
        ];
        return warnings.OfType<string>();
    }

    /// <summary>Describes the problems that leave the handler Healthy.</summary>
    internal IEnumerable<string> DescribeAdvice() => _advice.Values.Select(Named).OfType<string>();

    private string? Named(string? problem) => problem is null ? null : $"{handler}: {problem}";

    /// <summary>Describes a recent failure that did not stop the handler; null if there is none.</summary>
    private string? DescribePartialFailure() => Named(ReasonUnlessOver(_partialFailure));

    /// <summary>Names the topics that do not exist; null when there are none.</summary>
    private string? DescribeMissing() =>
        _missing.IsEmpty
            ? null
            : $"{handler}: missing topic {string.Join(", ", _missing.Keys.Order(StringComparer.Ordinal))}";

    /// <summary>
    /// Names the records and partition callbacks that have been running for too long, the oldest first; null when there
    /// are none.
    /// </summary>
    private string? DescribeSlow()
    {
        const int NamedMax = 5;
        var slow = _begun
            .Select(static b => (Name: $"{b.Key.Partition} at offset {b.Key.Offset}", Since: b.Value))
            .Concat(_callbacks.Select(static c => (Name: "a partition callback", Since: c.Value)))
            .Select(b => (b.Name, Time: client.Options.TimeProvider.GetElapsedTime(b.Since)))
            .Where(b => b.Time > StuckAfter)
            .OrderByDescending(static b => b.Time)
            .ToList();
        if (slow.Count == 0)
            return null;
        var names = slow.Take(NamedMax)
            .Select(static b => $"{b.Name} for {TimeSpan.FromSeconds((long)b.Time.TotalSeconds)}");
        var others = slow.Count > NamedMax ? $", and {slow.Count - NamedMax} others" : "";
        return $"{handler} may be stuck. It has been working on {string.Join(", ", names)}{others}";
    }

    /// <summary>
    /// Also ignores an old failure: if it had persisted, the client would have reported it again by now.
    /// </summary>
    private string? ReasonUnlessOver(ConsumeFailure? failure) =>
        failure is not null
        && !failure.IsOver()
        && client.Options.TimeProvider.GetElapsedTime(failure.Since)
            < (client.Options.CallTimeout + client.Options.RetryBackoffMax) * 2
            ? failure.Reason
            : null;

    private sealed record ConsumeFailure(string Reason, long Since, Func<bool> HasRecovered)
    {
        private volatile bool _isOver;

        internal bool IsOver() => _isOver = _isOver || HasRecovered();
    }
}
