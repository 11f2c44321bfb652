using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Delivers a partition's records to share groups (ADR 0034). Public members are thread-safe. Each callback is called
/// once, outside the pump, and must not block.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The end of the term disposes the leader."
)]
public sealed class PartitionShares
{
    /// <summary>The number of share groups that a partition serves at most.</summary>
    public const int GroupsMax = 1000;

    private readonly PublishedPartition _partition;
    private readonly ReplicatedLog _log;
    private readonly ReplicaPump _pump;
    private readonly ReplicatedCommands _commands;
    private readonly ConfirmedReads _reads;
    private readonly ShareTable _table;
    private readonly ShareLogReader _reader;
    private readonly ShareServices _services;
    private volatile ShareLeader? _leader;

    /// <summary>The groups that the coordinators reported for this retention check; null if unknown.</summary>
    private volatile string[]? _readers;
    private volatile Tuple<Offset, string?>? _oldestUnfinished;

    internal PartitionShares(
        PublishedPartition partition,
        ReplicatedLog log,
        ReplicaPump pump,
        ReplicatedCommands commands,
        ConfirmedReads reads,
        ShareTable table,
        ShareLogReader reader,
        ShareServices services
    )
    {
        (_partition, _log, _pump, _commands, _reads) = (partition, log, pump, commands, reads);
        (_table, _reader, _services) = (table, reader, services);
    }

    /// <summary>
    /// The progress of each group as of the last pump round. Empty unless this replica delivers records.
    /// </summary>
    public IReadOnlyList<ShareProgress> Progress => _leader?.Describe() ?? [];

    /// <summary>The length of <see cref="Progress"/>.</summary>
    public int GroupsCount => _leader?.GroupsCount ?? 0;

    /// <summary>Like <see cref="Progress"/>, with the groups whose first fetch retention is waiting for.</summary>
    public IEnumerable<ShareProgress> ProgressOfAllReaders =>
        _readers is { } readers && _partition.Status.CanServe
            ? Progress.UnionBy(readers.Select(ProgressAtStart), static group => group.GroupId)
            : Progress;

    /// <summary>The result of the last <see cref="PublishOldestUnfinished"/>.</summary>
    internal (Offset Start, string? Group) OldestUnfinished => _oldestUnfinished?.ToValueTuple() ?? default;

    /// <summary>Returns one group's element of <see cref="Progress"/>; null if it has none.</summary>
    public ShareProgress? FindProgress(string groupId) => _leader?.Find(groupId)?.Progress;

    /// <summary>Returns the progress of a group without state that will start at the log start offset.</summary>
    public ShareProgress ProgressAtStart(string groupId)
    {
        var start = _partition.Status.LogStartOffset;
        return new(groupId, Epoch: 0, start, start);
    }

    /// <summary>
    /// Succeeds once <see cref="Progress"/> is that of a leader, and all outcomes so far are committed.
    /// </summary>
    public void Synchronize(Action<ShareResult> completed) =>
        Post(completed, static (leader, reply) => leader.Commits.Await(reply));

    /// <summary>
    /// Locks records for a member. The caller disposes the fetch after the callback, whatever the result.
    /// </summary>
    public void Acquire(ShareFetch fetch, Action<ShareResult> completed) =>
        Post(fetch.GroupId, completed, (_, group, reply) => group.Fetches.Add(fetch, reply));

    /// <summary>
    /// Removes the records that a completed fetch has not acquired from its batches. Runs on the calling thread, and
    /// may decompress.
    /// </summary>
    public void CutBatches(ShareFetch fetch) =>
        fetch.Records.ReplaceBatches(batch => _services.Cutter.Cut(_partition.Id, batch, fetch.Records.Ranges));

    /// <summary>Releases the records of a fetch whose response will not be sent.</summary>
    public void Undo(ShareFetch fetch) =>
        Post(fetch.GroupId, null, (_, group, _) => group.State.Undo(fetch.Records.Ranges));

    /// <summary>
    /// Applies all the acknowledgements, which must not overlap, or none. Succeeds after their commit.
    /// </summary>
    public void Acknowledge(
        string groupId,
        string member,
        IReadOnlyList<Acknowledgement> acknowledgements,
        Action<ShareResult> completed
    ) =>
        Post(groupId, completed, (leader, group, reply) =>
            Reply(leader, reply, group.State.Acknowledge(member, acknowledgements))
        );

    /// <summary>Releases all locks of a member whose share session has ended.</summary>
    public void ReleaseAll(string groupId, string member, SessionEnd end) =>
        Post(groupId, null, (_, group, _) => group.State.ReleaseAll(member, end));

    /// <summary>Creates, replaces or deletes a group's delivery state.</summary>
    /// <param name="groupId">The share group.</param>
    /// <param name="expectedEpoch">
    /// The current state epoch, or 0 if the group has no state. Any other value fails with FENCED_STATE_EPOCH, so a
    /// delayed or repeated call cannot undo a later one.
    /// </param>
    /// <param name="start">The new start offset, which is clamped to the log; null deletes the state.</param>
    /// <param name="completed">Receives the result after the commit.</param>
    public void Reset(string groupId, long expectedEpoch, Offset? start, Action<ShareResult> completed) =>
        Post(completed, (leader, reply) => Reply(leader, reply, leader.Reset(groupId, expectedEpoch, start)));

    /// <summary>
    /// Creates a group's state at the first record at or after a time, or else at the high watermark.
    /// </summary>
    public void StartAtTime(string groupId, long timestampMs, Action<ShareResult> completed) =>
        _reader.FindOffset(timestampMs, start =>
        {
            if (start is null)
                completed(new ShareResult(ErrorCode.KafkaStorageError));
            else
                Reset(groupId, expectedEpoch: 0, start, completed);
        });

    /// <summary>
    /// Runs work on the leader's pump. On any other replica, the callback receives an error. Thread-safe.
    /// </summary>
    internal void Post(Action<ShareResult>? completed, Action<ShareLeader, ShareReply> work) =>
        _pump.Post(new Operation(this, ReplyTo(completed), work));

    internal ShareReply ReplyTo(Action<ShareResult>? completed) => new(_pump, completed);

    /// <summary>Makes a leader resume its timers and dead letters without waiting for a request. Thread-safe.</summary>
    internal void Resume()
    {
        if (_table.IsUsed && _services.Host is not null && _partition.Status.CanServe)
            Post(null, static (_, _) => { });
    }

    /// <summary>Sets the result of <see cref="IShareReaderLookup"/> for retention. Thread-safe.</summary>
    internal void SetReaders(IEnumerable<string>? groupIds) => _readers = groupIds?.ToArray();

    /// <summary>Updates <see cref="OldestUnfinished"/>, in any role. Thread-safe.</summary>
    internal void PublishOldestUnfinished() => _pump.Post(() => _oldestUnfinished = FindOldestUnfinished().ToTuple());

    /// <summary>
    /// Returns the offset up to which retention may delete now, and starts the dead letters that let it go further.
    /// Pump only.
    /// </summary>
    /// <param name="expiredEnd">The end of the records that exceed the retention limits.</param>
    /// <param name="settings">The settings with those limits.</param>
    internal Offset LimitRetention(Offset expiredEnd, PartitionSettings settings)
    {
        var policy = settings.ShareRetention;
        if (CurrentLeader() is { } current)
            current.Expiry = (expiredEnd, settings);
        if (policy == ShareRetention.Delete)
            return expiredEnd;

        if (policy == ShareRetention.DeadLetter && _table.Groups.Any(group => group.Value.StartOffset < expiredEnd))
            Post(null, static (leader, _) => leader.AdvanceAll());
        return _readers is null ? Offset.Zero : Offset.Min(expiredEnd, FindOldestUnfinished().Start);
    }

    /// <summary>Called after the partition has published its status.</summary>
    internal void RoundEnded()
    {
        if (CurrentLeader() is { } leader)
            leader.RoundEnded();
        else
            Resume();
    }

    private static void Reply(ShareLeader leader, ShareReply reply, ShareResult result)
    {
        if (result.IsOk)
            leader.Commits.Await(reply);
        else
            reply.Send(result);
    }

    private void Post(
        string groupId,
        Action<ShareResult>? completed,
        Action<ShareLeader, GroupDelivery, ShareReply> work
    ) => Post(completed, (leader, reply) =>
        {
            if (leader.Find(groupId) is not { } group)
            {
                reply.Send(new ShareResult(ErrorCode.GroupIdNotFound));
                return;
            }

            group.Advance();
            work(leader, group, reply);
        });

    /// <summary>Returns the first offset that a group may still need, and that group if it is known.</summary>
    private (Offset Start, string? Group) FindOldestUnfinished()
    {
        // A group has no state here before its first fetch, for example in an added partition.
        var stateless = _readers?.Except(_table.Groups.Select(static group => group.Key)).FirstOrDefault();
        if (stateless is not null || !_table.IsUsed)
            return (Offset.Zero, stateless);
        return _table
            .Groups.Select(static (Offset Start, string? Group) (group) => (group.Value.StartOffset, group.Key))
            .Append((Start: new Offset(long.MaxValue), Group: null))
            .MinBy(static each => each.Start);
    }

    private bool Leads(Term term) => _log.CanServe && _log.Term == term;

    private ShareLeader? CurrentLeader()
    {
        if (_leader is { } leader && !Leads(leader.Term))
        {
            _leader = null;
            leader.Dispose();
        }

        return _leader;
    }

    /// <summary>
    /// Reads use the published status, so deliveries start only once that status is of the current term.
    /// </summary>
    private ShareLeader? TryBeginLeading() =>
        _partition.Status is { CanServe: true } status && Leads(status.LeaderEpoch) && _services.Host is { } host
            ? _leader = new ShareLeader(
                this,
                _partition,
                _log,
                new(_log, _commands),
                _reads,
                _table,
                _reader,
                host,
                _services
            )
            : null;

    private sealed class Operation(PartitionShares shares, ShareReply reply, Action<ShareLeader, ShareReply> work)
        : ReplicaOperation
    {
        internal override void Execute()
        {
            if ((shares.CurrentLeader() ?? shares.TryBeginLeading()) is { } leader)
                work(leader, reply);
            else
                Abandon();
        }

        internal override void Abandon() => reply.Send(ShareResult.NotLeader);

        internal override void OnException() => Abandon();
    }
}
