using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Sends local leaders' partition reports and completed topic deletions to the controller. They are batched briefly and
/// retried until committed, so a new controller does not need them resent. Reports already in the metadata are skipped.
/// </summary>
internal sealed class LeaderReports : IDisposable
{
    /// <summary>The maximum number of reports per call; about 1 MiB with 3 replicas.</summary>
    private const int RowsMax = 5_000;

    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly ReplicationHost? _host;
    private readonly MetadataState _metadata;
    private readonly ControllerCalls _calls;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _work = new(0, 1);
    private readonly Lock _lock = new();
    private readonly Dictionary<RaftGroupId, PartitionReport> _pending = [];
    private ImmutableHashSet<Guid> _deleted = [];
    private Task _loop = Task.CompletedTask;

    /// <param name="host">
    /// The source of the reports; null for a standalone broker, which is the only possible leader.
    /// </param>
    /// <param name="metadata">The metadata, used to skip known reports.</param>
    /// <param name="calls">The controller RPC client.</param>
    internal LeaderReports(
        ReplicationHost? host,
        MetadataState metadata,
        ControllerCalls calls,
        TimeProvider time,
        ILogger logger
    )
    {
        (_host, _metadata, _calls, _time, _logger) = (host, metadata, calls, time, logger);
        if (host is not null)
            host.ReportsPending += Wake;
    }

    internal void Start(CancellationToken cancellationToken) =>
        _loop = Task.Run(() => RunAsync(cancellationToken), CancellationToken.None);

    internal Task StoppedAsync() => _loop;

    /// <summary>Queues confirmation that this broker has fully removed these deleted topics.</summary>
    internal void Deleted(IEnumerable<Guid> topicIds)
    {
        lock (_lock)
            _deleted = _deleted.Union(topicIds);
        Wake();
    }

    public void Dispose()
    {
        if (_host is not null)
            _host.ReportsPending -= Wake;
        _work.Dispose();
    }

    /// <summary>
    /// True if the metadata contains this report or a newer one. Compares report numbers, not contents: local metadata
    /// lags, and an ISR that shrinks and then expands would look unchanged.
    /// </summary>
    internal static bool IsKnown(MetadataImage image, PartitionReport report)
    {
        if (
            !image.TryGetTopic(report.Group.TopicId, out var topic)
            || report.Group.Partition >= topic.Partitions.Length
        )
            return false;
        var state = topic.Partitions[report.Group.Partition].State;
        return state.Leader == report.Leader && state.LeaderEpoch == report.Term && state.ReportNumber >= report.Number;
    }

    private void Wake()
    {
        try
        {
            _work.Release();
        }
        catch (Exception e) when (e is SemaphoreFullException or ObjectDisposedException)
        {
            // The loop is already signalled or has stopped.
        }
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await _work.WaitAsync(cancellationToken);
                await Task.Delay(Linger, _time, cancellationToken);
                if (await SendAsync(cancellationToken))
                    continue;
                await Task.Delay(RetryInterval, _time, cancellationToken);
                Wake();
            }
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
    }

    /// <summary>Sends the pending reports and deletions. Returns false if a retry is needed.</summary>
    private async Task<bool> SendAsync(CancellationToken cancellationToken)
    {
        var taken = new List<PartitionReport>();
        if (_host is not null && _host.TakeReports(taken))
        {
            foreach (var report in taken)
                _pending[report.Group] = report;
        }

        var image = _metadata.Committed;
        foreach (var (group, report) in _pending)
        {
            if (IsKnown(image, report))
                _pending.Remove(group);
        }

        try
        {
            return await SendDeletionsAsync(image, cancellationToken) && await SendReportsAsync(cancellationToken);
        }
        catch (MetadataUnavailableException)
        {
            return false;
        }
    }

    private async Task<bool> SendReportsAsync(CancellationToken cancellationToken)
    {
        var batches = new Stack<PartitionReport[]>(_pending.Values.Chunk(RowsMax));
        while (batches.TryPop(out var batch))
        {
            var request = PartitionReportsCodec.Encode([.. batch.Select(RowOf)]);
            var response = await _calls.CallAsync(
                PeerCallKind.ReportPartitions,
                request,
                RequestTimeout,
                cancellationToken
            );
            var result = ResultCodec.Decode(response.Response);
            if (result.Error == ErrorCode.BrokerIdNotRegistered)
                return false;
            if (!result.Succeeded && batch.Length > 1)
            {
                // One invalid report fails the whole batch, so split the batch in half to find that report.
                batches.Push(batch[..(batch.Length / 2)]);
                batches.Push(batch[(batch.Length / 2)..]);
                continue;
            }

            // The controller rejects a single report if another leader has already reported the partition. Drop the
            // rejected report; the new leader sends its own reports.
            if (!result.Succeeded)
                ControllerLog.ReportRefused(_logger, batch[0].Group, result.Message ?? result.Error.ToString());
            foreach (var report in batch)
                _pending.Remove(report.Group);
        }

        return true;
    }

    private async Task<bool> SendDeletionsAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        var deleted = _deleted;
        var awaited = deleted.Where(image.DeletedTopics.ContainsKey).ToList();
        if (awaited.Count > 0)
        {
            var response = await _calls.CallAsync(
                PeerCallKind.ConfirmTopicDeletions,
                TopicIdsCodec.Encode(awaited),
                RequestTimeout,
                cancellationToken
            );
            if (!ResultCodec.Decode(response.Response).Succeeded)
                return false;
        }

        lock (_lock)
            _deleted = _deleted.Except(deleted);
        return true;
    }

    private static PartitionReportRow RowOf(PartitionReport report) =>
        new(
            report.Group,
            report.Term,
            report.InSync,
            [.. report.Voters.Select(static m => new ReplicaIdentity(m.Node, m.ReplicaUuid))],
            [.. report.Learners.Select(static m => new ReplicaIdentity(m.Node, m.ReplicaUuid))],
            report.ConfigurationIndex,
            report.Number
        );
}
