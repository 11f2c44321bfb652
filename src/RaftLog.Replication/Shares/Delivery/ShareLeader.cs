using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// A partition's share groups during one leader term. One timer serves all locks and due times, so the Raft group needs
/// no ticks and can quiesce. Pump only unless noted.
/// </summary>
internal sealed class ShareLeader : IDisposable
{
    private const int ProposalRetryMs = 50;

    /// <summary>Lets nearby deadlines share one wake-up.</summary>
    private const int TimerMsMin = 5;

    /// <summary>Bounds how late a record is after a step of the wall clock.</summary>
    private const int TimerMsMax = 10_000;

    private readonly ShareServices _services;
    private readonly ITimer _timer;

    /// <summary>Replaced at each change, because other threads read it.</summary>
    private volatile Dictionary<string, GroupDelivery> _groups = new(StringComparer.Ordinal);
    private long _lastEpoch;
    private long _timerDueMs;
    private bool _isProposalPosted;

    internal ShareLeader(
        PartitionShares shares,
        PublishedPartition partition,
        ReplicatedLog log,
        ShareCommits commits,
        ConfirmedReads reads,
        ShareTable table,
        ShareLogReader reader,
        IShareHost host,
        ShareServices services
    )
    {
        (Shares, Partition, Log, Commits, Reads, Reader) = (shares, partition, log, commits, reads, reader);
        (Host, _services, _lastEpoch, Term) = (host, services, table.LastEpoch, log.Term);
        foreach (var (groupId, stored) in table.Groups)
            _groups.Add(
                groupId,
                new GroupDelivery(this, groupId, stored, services.Suspects) { StartIndex = LogIndex.Zero }
            );
        _timer = services.Calendar.CreateTimer(
            static shares => ((PartitionShares)shares!).Post(null, static (leader, _) => leader.TimerFired()),
            shares,
            TimeSpan.Zero,
            Timeout.InfiniteTimeSpan
        );
    }

    internal ActiveGroups Active { get; } = new();

    internal PartitionShares Shares { get; }

    internal PublishedPartition Partition { get; }

    internal ReplicatedLog Log { get; }

    internal ConfirmedReads Reads { get; }

    internal IShareHost Host { get; }

    internal Term Term { get; }

    internal ShareCommits Commits { get; }

    internal ShareLogReader Reader { get; }

    /// <summary>The end of the expired records at the last retention check, and the settings of that check.</summary>
    internal (Offset End, PartitionSettings? Settings) Expiry { get; set; }

    internal ILogger Logger => _services.Logger;

    internal long UptimeMs => (long)_services.Calendar.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>
    /// Retention waits for the dead letters of the unfinished records below this offset. After a change of the topic's
    /// configs, no record counts as expired until the next retention check.
    /// </summary>
    private Offset ExpiredEnd =>
        Expiry.Settings is { ShareRetention: ShareRetention.DeadLetter } settings
        && ReferenceEquals(settings, Partition.Settings)
            ? Expiry.End
            : Offset.Zero;

    /// <summary>Ends the term's deliveries: drops the locks, and fails all waiting requests.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        Commits.Fail(ShareResult.NotLeader);
        foreach (var group in _groups.Values)
            group.Close();
    }

    /// <summary>Thread-safe.</summary>
    internal int GroupsCount => _groups.Count;

    /// <summary>Returns the progress of all groups. Thread-safe.</summary>
    internal ShareProgress[] Describe() => [.. _groups.Values.Select(static group => group.Progress)];

    /// <summary>Thread-safe.</summary>
    internal GroupDelivery? Find(string groupId) => _groups.GetValueOrDefault(groupId);

    internal ShareContext ContextOf(string groupId) =>
        new(Host.SettingsOf(Partition, groupId), Log.NowMs, UptimeMs, Partition.Status.LogStartOffset, _groups.Count)
        {
            ExpiredEnd = Offset.Min(ExpiredEnd, Partition.Status.LastStableOffset),
        };

    internal void AdvanceAll()
    {
        foreach (var group in _groups.Values)
            group.Advance();
    }

    /// <summary>See <see cref="PartitionShares.Reset"/>.</summary>
    internal ShareResult Reset(string groupId, long expectedEpoch, Offset? start)
    {
        var before = Find(groupId);
        if ((before?.State.Epoch ?? 0) != expectedEpoch)
            return new(ErrorCode.FencedStateEpoch);
        if (before is null && start is not null && _groups.Count >= PartitionShares.GroupsMax)
            return new(
                ErrorCode.PolicyViolation,
                $"{Partition.Name} has reached its limit of {PartitionShares.GroupsMax} share groups. Delete unused groups."
            );
        if (Commits.IsStalled)
            return ShareResult.NotLeader;

        before?.Close();
        var groups = new Dictionary<string, GroupDelivery>(_groups, StringComparer.Ordinal);
        if (start is { } offset)
        {
            var status = Partition.Status;
            var state = new ShareState(
                ++_lastEpoch,
                Offset.Max(status.LogStartOffset, Offset.Min(offset, status.HighWatermark))
            );
            groups[groupId] = new GroupDelivery(this, groupId, state, _services.Suspects);
            Commits.Add(state.ToUpdate(groupId));
        }
        else if (groups.Remove(groupId))
        {
            Commits.Add(new ShareUpdate(groupId, Epoch: 0, Offset.Zero, []));
        }

        _groups = groups;

        // The waiting limit depends on the number of groups.
        AdvanceAll();
        return default;
    }

    internal void RoundEnded()
    {
        Commits.RoundEnded();
        Active.Follow(Partition.Status.LogStartOffset, Partition.Status.HighWatermark, _groups.Values);
        var hasChanges = Commits.HasUnproposed;
        var dueMs = Commits.IsStalled ? UptimeMs + ProposalRetryMs : long.MaxValue;
        foreach (var group in Active.Groups)
        {
            group.RoundEnded();
            hasChanges |= group.State.HasChanges;
            dueMs = Math.Min(dueMs, group.NextDeadlineMs);
            Active.RemoveIfIdle(group);
        }

        if (dueMs < _timerDueMs)
        {
            var nowMs = UptimeMs;
            var delayMs = Math.Clamp(dueMs - nowMs, TimerMsMin, TimerMsMax);
            _timerDueMs = Math.Min(dueMs, nowMs + delayMs);
            _timer.Change(TimeSpan.FromMilliseconds(delayMs), Timeout.InfiniteTimeSpan);
        }

        // Propose in the next round, so that this round's acknowledgements share one command.
        if (!hasChanges || _isProposalPosted || Commits.IsStalled)
            return;
        _isProposalPosted = true;
        Shares.Post(null, static (leader, _) => leader.Propose());
    }

    private void TimerFired()
    {
        _timerDueMs = long.MaxValue;
        foreach (var group in Active.Groups)
        {
            group.Advance();
            group.Oldest.ReadIfDue();
        }

        Propose();
    }

    private void Propose()
    {
        _isProposalPosted = false;
        foreach (var group in Active.Groups)
        {
            group.DeadLetters.StartIfDue();
            if (group.State.HasChanges)
                Commits.Add(group.State.TakeUpdate());
        }

        Commits.Propose(_lastEpoch);
        if (Commits.IsStalled)
            return;
        foreach (var group in Active.Groups)
            group.StartIndex ??= Commits.LastIndex;
    }
}
