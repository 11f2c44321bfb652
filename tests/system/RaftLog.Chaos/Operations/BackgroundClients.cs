using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Operations;

/// <summary>The application load: idempotent producers, consumers, and a consumer group that commits.</summary>
/// <param name="bootstrap">The bootstrap addresses of all brokers.</param>
/// <param name="topic">A topic that exists.</param>
/// <param name="timeout">The maximum time that the clients wait for a failover.</param>
/// <param name="login">librdkafka's authentication settings; null for no authentication.</param>
internal sealed class BackgroundClients(
    string bootstrap,
    string topic,
    TimeSpan timeout,
    IReadOnlyDictionary<string, string>? login = null
) : IDisposable
{
    private const int Partitions = 3;

    private readonly ClusterLoad _load = new(
        bootstrap,
        topic,
        Partitions,
        producers: 2,
        recordsPerSecond: 600,
        login: login
    );
    private readonly CommittingGroup _group = new(bootstrap, topic, login);

    /// <summary>
    /// True when every partition accepts records and the coordinator accepts commits, beyond those already in flight at
    /// the call.
    /// </summary>
    internal bool AreAtWork()
    {
        _load.Gaps.Restart();
        var commits = _group.Commits;
        return Polling.Until(
            () => _load.Gaps.AllAcknowledged(Enumerable.Range(0, Partitions), 150) && _group.Commits >= commits + 3,
            timeout
        );
    }

    /// <summary>Stops the clients and verifies their results.</summary>
    internal async Task FinishAsync(Verdict verdict)
    {
        await _load.StopAsync();
        _load.ReadFinally();
        var report = LogChecker.Check(_load.History.Events());
        verdict.Check(
            $"{topic}: nothing is lost, doubled, reordered or changed, and clients met no error",
            report.IsClean && _load.ClientErrors == 0,
            string.Join(
                "; ",
                report
                    .Findings.Take(5)
                    .Select(static f => f.ToString())
                    .Prepend($"{report.Acknowledged} acknowledged, {_load.ClientErrors} client errors")
            )
        );
        var next = await _group.EndAsync();
        verdict.Check(
            $"{topic}: the consumer group has read every record",
            _group.Gaps == 0 && next.Values.Sum() >= report.Acknowledged,
            $"{next.Values.Sum()} records, {_group.Commits} commits, {_group.Gaps} gaps"
        );
        verdict.Check(
            $"{topic}: no committed offset was forgotten",
            _group.Forgotten == 0,
            $"{_group.Forgotten} records came again"
        );
    }

    public void Dispose()
    {
        _group.Dispose();
        _load.Dispose();
    }
}
