using Prometheus;
using RaftLog.Coordination.Transactions;

namespace RaftLog.Server.Observability;

/// <summary>
/// Metrics for the transactions that this broker coordinates. No series has a transactional id label, because
/// applications create thousands of ids.
/// </summary>
internal sealed class TransactionMetrics
{
    private readonly Dictionary<TransactionEndCause, Counter.Child> _ended;
    private readonly Counter _retries;
    private readonly Histogram _completion;
    private readonly Gauge _ids;
    private readonly Gauge _open;
    private readonly Gauge _oldest;
    private Func<Task<TransactionSample[]>>? _source;

    internal TransactionMetrics(MetricFactory factory, CollectorRegistry registry)
    {
        var ended = factory.CreateCounter(
            "raftlog_transactions_total",
            "Transactions that this broker has ended as their coordinator, by outcome.",
            "outcome"
        );
        _ended = new()
        {
            [TransactionEndCause.Committed] = ended.WithLabels("committed"),
            [TransactionEndCause.Aborted] = ended.WithLabels("aborted"),
            [TransactionEndCause.TimedOut] = ended.WithLabels("timed_out"),
            [TransactionEndCause.Fenced] = ended.WithLabels("fenced"),
            [TransactionEndCause.Branched] = ended.WithLabels("fenced"),
        };
        _retries = factory.CreateCounter(
            "raftlog_transaction_marker_retries_total",
            "Attempts to write a transaction marker that had to be retried."
        );
        _completion = factory.CreateHistogram(
            "raftlog_transaction_completion_duration_seconds",
            "Time from the end of a transaction until all its partitions have committed their markers.",
            new HistogramConfiguration { Buckets = BrokerMetrics.DurationBuckets, SuppressInitialValue = true }
        );
        _ids = factory.CreateGauge("raftlog_transactional_ids", "Transactional ids that this broker coordinates.");
        _open = factory.CreateGauge("raftlog_transactions_open", "Transactions that are ongoing or lack markers.");
        _oldest = factory.CreateGauge(
            "raftlog_transaction_oldest_age_seconds",
            "The age of the oldest open transaction. Consumers with read_committed wait for it."
        );
        registry.BeforeScrape(CollectAsync);
    }

    internal void ReadFrom(Func<Task<TransactionSample[]>> source) => Volatile.Write(ref _source, source);

    /// <summary>
    /// Counts a transaction whose outcome is committed to the log. An outcome that a previous coordinator decided is
    /// skipped, because that coordinator counts the transaction.
    /// </summary>
    internal void Ended(TransactionEndCause cause) => _ended.GetValueOrDefault(cause)?.Inc();

    internal void MarkersRetried() => _retries.Inc();

    internal void Completed(TimeSpan took) => _completion.Observe(took.TotalSeconds);

    private async Task CollectAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _source) is not { } source)
            return;
        var samples = await source().WaitAsync(cancellationToken);
        _ids.Set(samples.Sum(static sample => sample.Ids));
        _open.Set(samples.Sum(static sample => sample.Open));
        _oldest.Set(samples.DefaultIfEmpty().Max(static sample => sample.OldestAgeMs) / 1000.0);
    }
}
