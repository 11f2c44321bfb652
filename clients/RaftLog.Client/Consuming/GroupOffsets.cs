using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Commits and fetches a group's offsets. Commits are serialized, so an older commit never overwrites a newer one.
/// Thread-safe.
/// </summary>
internal sealed class GroupOffsets(
    ClientCore client,
    GroupSettings settings,
    Coordinator coordinator,
    IMembership membership,
    StartPositions starts
) : IDisposable
{
    private const short FirstStableVersion = 7;
    private const string SharedGroupRemedy =
        "The group has active members, and only they may commit. Use a separate GroupId for a consumer with manually assigned Partitions.";

    /// <summary>
    /// The interval at which a manually assigned consumer recommits unchanged offsets. Brokers expire an empty group's
    /// offsets by commit time.
    /// </summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);

    private readonly ILogger _log = ConsumerLog.Of(client);

    [SuppressMessage("Usage", "CA2213", Justification = "A disposed semaphore never completes its waiters.")]
    private readonly SemaphoreSlim _commitLock = new(1);
    private long _renewedAt = client.Time.GetTimestamp();
    private volatile bool _isDisposed;

    internal string GroupId => settings.GroupId;

    internal string? ClusterId => client.ClusterId;

    internal Coordinator Coordinator => coordinator;

    /// <summary>
    /// True if transactions commit the offsets. This class then commits only start offsets, because a later commit
    /// could overwrite the offsets that a transaction committed.
    /// </summary>
    internal bool IsTransactional { get; init; }

    /// <summary>
    /// Resolves each partition's start: the committed offset, or else its start position. A partition with a slow
    /// leader starts at <see cref="OwnedPartition.UnknownOffset"/>, so that it does not delay the others. If an offset
    /// is required, every partition without a committed offset also starts at that unknown offset.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// The coordinator did not respond within the call timeout, or a leader rejected the lookup.
    /// </exception>
    internal async Task<List<OwnedPartition>> StartAsync(
        IReadOnlyCollection<GroupPartition> partitions,
        bool requiresOffset,
        Isolation isolation,
        CancellationToken ct
    )
    {
        var ids = await TopicIdLookup.FindAsync(client, coordinator, partitions, ct).ConfigureAwait(false);
        var siblings = (starts.NeedsOffsets ? partitions : [])
            .DistinctBy(static p => p.Topic)
            .SelectMany(AllOfTopic)
            .ToList();
        var committed = await FetchAsync([.. partitions.Union(siblings)], ct).ConfigureAwait(false);
        foreach (var topic in siblings.GroupBy(static p => p.Topic))
            starts.Observe(
                topic.Key,
                TopicIdOf(topic.First()),
                [.. topic.Select(p => committed.GetValueOrDefault(p.Name))],
                membership.IsNew(topic.Key)
            );

        var started = new List<OwnedPartition>(partitions.Count);
        foreach (var partition in partitions)
        {
            var stored = committed.GetValueOrDefault(partition.Name);
            var offset = Math.Max(stored?.Offset ?? OwnedPartition.UnknownOffset, OwnedPartition.UnknownOffset);
            var owned = new OwnedPartition(partition, TopicIdOf(partition), offset, offset)
            {
                StartAt = starts.Of(partition.Name),
                Metadata = starts.MetadataOf(partition.Topic),
                StoredMetadata = stored?.Metadata,
            };
            if (stored is { Offset: > 0 })
                owned.Epochs.AddCommitted(stored.LeaderEpoch, offset);
            started.Add(owned);
        }

        if (!requiresOffset)
            await LookUpStartsAsync(started, isolation, ct).ConfigureAwait(false);
        return started;

        Guid TopicIdOf(GroupPartition partition) =>
            partition.TopicId == Guid.Empty ? ids[partition.Topic] : partition.TopicId;
    }

    private IEnumerable<GroupPartition> AllOfTopic(GroupPartition partition) =>
        Enumerable
            .Range(0, client.Metadata.View.Topics.GetValueOrDefault(partition.Topic)?.Partitions.Length ?? 1)
            .Select(number => partition with { Partition = number });

    private async Task LookUpStartsAsync(List<OwnedPartition> started, Isolation isolation, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(client.Calls.ProbeTimeout, client.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
        var lookups = started
            .Where(static p => p.Committed < 0)
            .GroupBy(p => (p.Id.Topic, p.StartAt, HasLeader: client.Metadata.View.TryGetLeader(p.Id.Name, out _)))
            .Select(group => FindStartsAsync(group.Key.Topic, group.Key.StartAt, [.. group]));
        await Task.WhenAll(lookups).ConfigureAwait(false);

        async Task FindStartsAsync(string topic, Position startAt, OwnedPartition[] fresh)
        {
            try
            {
                var offsets = await OffsetLookup
                    .FindAsync(
                        client,
                        topic,
                        startAt,
                        linked.Token,
                        [.. fresh.Select(static p => p.Id.Partition)],
                        isolation
                    )
                    .ConfigureAwait(false);
                foreach (var partition in fresh)
                    partition.ResetTo(offsets[partition.Id.Partition]);
            }
            catch (Exception e)
                when (!ct.IsCancellationRequested
                    && e is OperationCanceledException or RaftLogException { IsRetriable: true }
                )
            {
                // The fetcher retries the lookup.
            }
        }
    }

    /// <summary>
    /// Commits newly acknowledged offsets. Partitions that are no longer owned are skipped, and a commit that arrives
    /// too late is logged.
    /// </summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="limit">The time limit, including retries.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="isRequested">
    /// True for an explicit commit. A manually assigned consumer then recommits its offsets even if none has changed.
    /// </param>
    /// <exception cref="RaftLogException">
    /// The coordinator rejected the commit, or was unreachable until the time limit.
    /// </exception>
    internal async Task CommitAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        TimeSpan limit,
        CancellationToken ct,
        bool isRequested = false
    )
    {
        var retryDeadline = new RetryDeadline($"Committing offsets of group {settings.GroupId}", limit, client.Options);
        await _commitLock.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            var time = client.Time;
            var unchanged =
                membership.Identity == CommitIdentity.NoMember && !IsTransactional
                    ? partitions.Where(p => MayCommit(p) && p.Committed >= 0 && p.Committable == p.Committed).ToList()
                    : [];
            var hasSent = await SendAsync(partitions, static p => p.Committable, isRenewal: false, retryDeadline, ct)
                .ConfigureAwait(false);
            if (
                unchanged.Count == 0
                || ((hasSent || !isRequested) && time.GetElapsedTime(_renewedAt) < RenewalInterval)
            )
                return;

            // Do not recommit a partition whose stored offset differs from this consumer's last commit. Another client
            // changed that offset, for example in an operator's reset.
            var stored = await FetchStableAsync([.. unchanged.Select(static p => p.Id)], ct, retryDeadline)
                .ConfigureAwait(false);
            unchanged.RemoveAll(p =>
                stored.GetValueOrDefault(p.Id.Name) is { Offset: >= 0 and var offset } && offset != p.Committed
            );
            await SendAsync(unchanged, static p => p.Committable, isRenewal: true, retryDeadline, ct)
                .ConfigureAwait(false);
            _renewedAt = time.GetTimestamp();
        }
        finally
        {
            _commitLock.Release();
        }
    }

    /// <summary>Commits given offsets, except those below the partition's last commit.</summary>
    /// <exception cref="RaftLogException">
    /// The coordinator rejected the commit, or was unreachable until the call timed out.
    /// </exception>
    internal async Task CommitExactlyAsync(Dictionary<OwnedPartition, long> offsets, CancellationToken ct)
    {
        var retryDeadline = client.NewCallDeadline($"Committing offsets of group {settings.GroupId}");
        await _commitLock.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            await SendAsync(offsets.Keys, p => Math.Max(offsets[p], p.Committed), isRenewal: false, retryDeadline, ct)
                .ConfigureAwait(false);
        }
        finally
        {
            _commitLock.Release();
        }
    }

    /// <summary>
    /// Builds the consumer's part of a TxnOffsetCommit request. Returns null if any partition is no longer owned.
    /// </summary>
    internal TxnOffsetCommitRequest? RequestFor(IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets)
    {
        // Read the epoch before checking ownership. The epoch advances only after a revocation, and the coordinator
        // accepts the current epoch for any partition.
        if (
            membership.Identity is not { } identity
            || membership.Target.IsLost
            || offsets.Any(o => !MayCommit(o.Partition))
        )
            return null;
        var request = new TxnOffsetCommitRequest
        {
            GroupId = GroupId,
            MemberId = identity.MemberId,
            GenerationId = identity.Epoch,
            GroupInstanceId = identity.Epoch < 0 ? null : settings.InstanceId,
        };
        foreach (var topic in offsets.GroupBy(static o => o.Partition.Id.Topic))
        {
            var rows = topic.Select(static o => new TxnOffsetCommitRequest.Partition
            {
                PartitionIndex = o.Partition.Id.Partition,
                CommittedOffset = o.Offset,
                CommittedLeaderEpoch = o.Partition.Epochs.Before(o.Offset),
                CommittedMetadata = o.Partition.Metadata,
            });
            request.Topics.Add(new TxnOffsetCommitRequest.Topic { Name = topic.Key, Partitions = [.. rows] });
        }

        return request;
    }

    /// <summary>Fails later commits and retries. A commit in flight still gets its response.</summary>
    public void Dispose() => _isDisposed = true;

    /// <summary>
    /// Returns true if the member epoch is changing, so that the commit should be retried with the new epoch.
    /// </summary>
    internal static bool IsRebalanceError(ErrorCode code) =>
        code is ErrorCode.StaleMemberEpoch or ErrorCode.IllegalGeneration or ErrorCode.RebalanceInProgress;

    /// <summary>
    /// Returns true if the partition's offset may be committed. Commits identify topics by name, so a deleted topic's
    /// offset would be stored for the recreated topic, and the new topic's first records would be skipped.
    /// </summary>
    private bool MayCommit(OwnedPartition partition) =>
        !partition.IsUnassigned && !client.Metadata.View.IsRecreated(partition.Id.Topic, partition.TopicId);

    private bool IsOwnershipLost(ErrorCode code, CommitIdentity? identity) =>
        code is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId
        || (
            identity != CommitIdentity.NoMember
            && code is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.FencedInstanceId
        )
        || (code == ErrorCode.IllegalGeneration && identity == membership.Identity);

    /// <summary>
    /// Commits the offsets that have changed. A renewal, which keeps offsets from expiring, also commits unchanged
    /// offsets. Returns false if there was nothing to commit.
    /// </summary>
    private async Task<bool> SendAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        Func<OwnedPartition, long> offsetOf,
        bool isRenewal,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        while (true)
        {
            Disposal.ThrowIf(_isDisposed, typeof(Consumer<,>));
            var due = partitions
                .Where(p => MayCommit(p) && (!IsTransactional || p.Committed < 0))
                .Select(p => (Partition: p, Offset: offsetOf(p)))
                .Where(p =>
                    isRenewal
                    || p.Offset != p.Partition.Committed
                    || p is { Partition.IsCommitInDoubt: true, Offset: >= 0 }
                )
                .ToList();
            if (due.Count == 0)
                return false;
            var identity = membership.Identity;
            var problem = identity is null
                ? new Problem(ErrorCode.UnknownMemberId)
                : await TryCommitAsync(due, identity, retryDeadline, ct).ConfigureAwait(false);
            if (problem is null)
                return true;
            if (IsOwnershipLost(problem.Code, identity))
            {
                ConsumerLog.CommitTooLate(
                    _log,
                    settings.GroupId,
                    string.Join(", ", due.Select(static p => p.Partition.Id.Name)),
                    problem.Code
                );
                return true;
            }

            if (problem.Code == ErrorCode.UnknownMemberId)
                problem = problem with { Remedy = SharedGroupRemedy };
            if (!problem.IsRetriable && !IsRebalanceError(problem.Code))
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    private async Task<Problem?> TryCommitAsync(
        List<(OwnedPartition Partition, long Offset)> due,
        CommitIdentity identity,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        var request = new OffsetCommitRequest
        {
            GroupId = settings.GroupId,
            MemberId = identity.MemberId,
            GenerationIdOrMemberEpoch = identity.Epoch,
            GroupInstanceId = identity.Epoch < 0 ? null : settings.InstanceId,
            Topics =
            [
                .. due.GroupBy(static p => (p.Partition.Id.Topic, p.Partition.TopicId))
                    .Select(static t => new OffsetCommitRequest.Topic
                    {
                        Name = t.Key.Topic,
                        TopicId = t.Key.TopicId,
                        Partitions =
                        [
                            .. t.Select(static p => new OffsetCommitRequest.Partition
                            {
                                PartitionIndex = p.Partition.Id.Partition,
                                CommittedOffset = p.Offset,
                                CommittedLeaderEpoch = p.Partition.Epochs.Before(p.Offset),
                                CommittedMetadata = p.Partition.Metadata,
                            }),
                        ],
                    }),
            ],
        };
        due.ForEach(static p => p.Partition.IsCommitInDoubt = true);
        try
        {
            using var response = await coordinator
                .RequestAsync<OffsetCommitRequest, OffsetCommitResponse>(
                    client.Calls,
                    request,
                    client.Options.RequestTimeout,
                    ct,
                    retryDeadline
                )
                .ConfigureAwait(false);
            Problem? problem = null;
            foreach (var topic in response.Body.Topics)
            {
                foreach (var row in topic.Partitions)
                {
                    var (partition, offset) = due.Find(p =>
                        p.Partition.Id.Partition == row.PartitionIndex && p.Partition.IsOf(topic.Name, topic.TopicId)
                    );
                    if (row.ErrorCode == ErrorCode.None && partition is not null)
                        (partition.Committed, partition.IsCommitInDoubt) = (offset, false);
                    else
                        problem = new Problem(row.ErrorCode);
                }
            }

            if (problem is not null)
                coordinator.InvalidateOnError(problem.Code);
            return problem;
        }
        catch (CallFailedException e)
        {
            return e.Problem;
        }
    }

    /// <summary>
    /// Fetches the committed offsets. Waits for pending transactional offsets, whose records would otherwise be
    /// processed twice (KIP-447).
    /// </summary>
    /// <exception cref="RaftLogException">
    /// The coordinator did not return the offsets within the call timeout.
    /// </exception>
    internal async Task<Dictionary<TopicPartition, StoredOffset>> FetchAsync(
        IReadOnlyCollection<GroupPartition> partitions,
        CancellationToken ct
    )
    {
        while (true)
        {
            try
            {
                return await FetchStableAsync(partitions, ct).ConfigureAwait(false);
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnstableOffsetCommit)
            {
                // Keep waiting: a transaction may outlast the call timeout, but it always ends.
                ConsumerLog.WaitsForTransaction(_log, settings.GroupId);
                await Task.Delay(client.Options.RetryBackoff, client.Time, ct).ConfigureAwait(false);
            }
        }
    }

    private async Task<Dictionary<TopicPartition, StoredOffset>> FetchStableAsync(
        IReadOnlyCollection<GroupPartition> partitions,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null
    )
    {
        var request = new OffsetFetchRequest
        {
            GroupId = settings.GroupId,
            Topics =
            [
                .. partitions
                    .GroupBy(static p => p.Topic, static p => p.Partition)
                    .Select(static t => new OffsetFetchRequest.Topic { Name = t.Key, PartitionIndexes = [.. t] }),
            ],
        };
        retryDeadline ??= client.NewCallDeadline($"Looking up offsets of group {settings.GroupId}");
        while (true)
        {
            Problem problem;
            try
            {
                var connection = await coordinator
                    .ConnectAsync(client.Calls, client.Options.RequestTimeout, retryDeadline, ct)
                    .ConfigureAwait(false);
                request.RequireStable =
                    connection.Versions.TryChoose(ApiKey.OffsetFetch, out var version, out _)
                    && version >= FirstStableVersion;
                using var response = await coordinator
                    .RequestAsync<OffsetFetchRequest, OffsetFetchResponse>(
                        client.Calls,
                        request,
                        client.Options.RequestTimeout,
                        ct,
                        retryDeadline
                    )
                    .ConfigureAwait(false);
                var rows = response
                    .Body.Topics.SelectMany(
                        static t => t.Partitions,
                        static (t, p) => (Partition: new TopicPartition(t.Name, p.PartitionIndex), Row: p)
                    )
                    .ToList();
                var code =
                    response.Body.ErrorCode != ErrorCode.None
                        ? response.Body.ErrorCode
                        : rows.Find(static p => p.Row.ErrorCode != ErrorCode.None).Row?.ErrorCode ?? ErrorCode.None;
                if (code == ErrorCode.None)
                    return rows.ToDictionary(
                        static p => p.Partition,
                        static p => new StoredOffset(p.Row.CommittedOffset, p.Row.CommittedLeaderEpoch, p.Row.Metadata)
                    );
                coordinator.InvalidateOnError(code);
                problem = new Problem(code);
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
            }

            if (!problem.IsRetriable)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }
}
