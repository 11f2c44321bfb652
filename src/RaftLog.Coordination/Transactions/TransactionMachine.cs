using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// The transaction coordinator state machine for one <c>__transaction_state</c> partition and one leader term (ADR
/// 0009, ADR 0021). <see cref="TransactionRules"/> defines the transitions. This class adds the in-memory state that a
/// failover loses: timers, and requests waiting for markers.
/// </summary>
/// <remarks>
/// Not thread-safe. Replay the partition and call <see cref="BeginLeading"/> before making decisions.
/// </remarks>
public sealed class TransactionMachine
{
    /// <summary>
    /// The maximum time a request waits for the previous transaction's markers. It then fails with
    /// CONCURRENT_TRANSACTIONS, and the client retries.
    /// </summary>
    public const int WaitMsMax = 2000;

    /// <summary>
    /// The maximum number of ids expired per decision. Expiry resumes after <see cref="ExpiryDelayMs"/>, so that it
    /// does not starve producers.
    /// </summary>
    private const int ExpiriesMax = 1000;

    private const int ExpiryDelayMs = 100;

    private static readonly TransactionTimer ExpiryTimer = new(TransactionTimerKind.Expiry, "");

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredTransaction> _open = new(StringComparer.Ordinal);
    private readonly TransactionDecision _decision = new();

    // Timers are rescheduled, never cancelled, so the heap holds one element per producer instead of one per
    // transaction.
    private readonly Timers<TransactionTimer> _timers = new();
    private Term _coordinatorEpoch;

    private enum TransactionTimerKind
    {
        Timeout,
        Wait,
        Expiry,
    }

    /// <summary>The coordinator settings.</summary>
    public TransactionSettings Settings { get; set; } = new();

    /// <summary>The metadata, which has the partitions' branches.</summary>
    public MetadataImage Metadata { get; set; } = MetadataImage.Empty;

    /// <summary>
    /// The branch of the coordinator's partition; null for the first. The state of another branch may be out of date,
    /// so its undecided transactions are aborted, and its producers must get new ids (ADR 0044).
    /// </summary>
    public Branch? Branch { get; set; }

    private Guid BranchId => Branch?.Id ?? Guid.Empty;

    /// <summary>The number of transactional ids.</summary>
    public int Count => _entries.Count;

    /// <summary>The ids and their states, in no particular order.</summary>
    public IEnumerable<(string TransactionalId, StoredTransaction Stored)> All =>
        _entries.Select(static pair => (pair.Key, pair.Value.Stored));

    /// <summary>The transactions that are ongoing or lack markers.</summary>
    public IReadOnlyCollection<StoredTransaction> Open => _open.Values;

    /// <summary>When to call <see cref="DecideNextTimer"/>, in ms of uptime.</summary>
    public long? NextTimerMs => _timers.NextMs;

    /// <summary>The state of an id; null when it is unknown.</summary>
    public StoredTransaction? Find(string transactionalId) => _entries.GetValueOrDefault(transactionalId)?.Stored;

    /// <summary>Applies a record. This is the only method that changes durable state.</summary>
    public void Replay(in TransactionRecord record)
    {
        var (id, stored) = record;
        if (stored is null)
            _entries.Remove(id);
        else if (_entries.TryGetValue(id, out var entry))
            entry.Stored = stored;
        else
            _entries.Add(id, new Entry(stored));

        if (stored is { IsOpen: true })
            _open[id] = stored;
        else
            _open.Remove(id);
    }

    /// <summary>Resumes the transactions that previous coordinators left open.</summary>
    /// <param name="coordinatorEpoch">The partition leader's term.</param>
    public TransactionDecision BeginLeading(Term coordinatorEpoch, in DecisionTime now)
    {
        _decision.Begin();
        _coordinatorEpoch = coordinatorEpoch;
        _timers.Set(ExpiryTimer, now.UptimeMs + Settings.ExpiryCheckMs);
        foreach (var (id, stored) in _open.ToList())
        {
            if (stored.CoordinatorBranch != BranchId && !stored.IsCompleting)
                Abort(id, stored, TransactionEndCause.Branched, now);
            else if (stored.IsCompleting)
                RequestMarkerWrites(id, TransactionEndCause.Inherited);
            else
                SetTimeout(id, stored, now);
        }

        return _decision;
    }

    /// <summary>
    /// Follows the coordinator's partition to a branch that starts during this term, as the branch of a rollback can.
    /// Transactions whose markers are already being written keep their outcome.
    /// </summary>
    public TransactionDecision DecideBranch(Branch branch, in DecisionTime now)
    {
        Branch = branch;
        return AbortUndecided(stored => stored.CoordinatorBranch != BranchId, now);
    }

    /// <summary>
    /// Aborts the undecided transactions in partitions that are about to be elected, and may lose their records.
    /// </summary>
    public TransactionDecision DecideElection(IEnumerable<SurvivingLog> logs, in DecisionTime now)
    {
        var elected = logs.Select(static log => log.Name).ToHashSet();
        return AbortUndecided(stored => elected.Overlaps(stored.Partitions), now);
    }

    /// <summary>
    /// Selects the producers whose transactions this coordinator will end. It never accepts the others again.
    /// </summary>
    public IReadOnlyList<long> SelectKnown(IEnumerable<long> producerIds) =>
        [.. All.Where(row => IsValid(row.Stored)).Select(static row => row.Stored.Producer.Id).Intersect(producerIds)];

    /// <summary>
    /// Handles a request. If the previous transaction must complete first, the response comes in a later decision.
    /// </summary>
    public TransactionDecision Decide(IRequestHandle handle, TransactionRequest request, in DecisionTime now)
    {
        ArgumentNullException.ThrowIfNull(request);
        _decision.Begin();
        Process(handle, request, now);
        return _decision;
    }

    /// <summary>
    /// Completes a transaction whose partitions all have committed their marker, and serves the requests that waited
    /// for it.
    /// </summary>
    public TransactionDecision DecideMarkersWritten(MarkerWriteRequest order, in DecisionTime now)
    {
        ArgumentNullException.ThrowIfNull(order);
        _decision.Begin();
        var entry = _entries[order.TransactionalId];
        Invariant.Check(entry.Stored == order.Transaction);
        Write(order.TransactionalId, TransactionRules.Complete(entry.Stored), now);
        foreach (var (handle, request) in entry.DrainPendingRequests())
            Process(handle, request, now);
        return _decision;
    }

    /// <summary>Fires the earliest timer, if it is due.</summary>
    public TransactionDecision DecideNextTimer(in DecisionTime now)
    {
        _decision.Begin();
        if (!_timers.TryTakeDue(now.UptimeMs, out var due))
            return _decision;
        var (kind, id) = due;
        switch (kind)
        {
            case TransactionTimerKind.Timeout when Find(id) is { Status: TransactionStatus.Ongoing } ongoing:
                Abort(id, ongoing, TransactionEndCause.TimedOut, now);
                break;
            case TransactionTimerKind.Wait when _entries.TryGetValue(id, out var entry):
                foreach (var (handle, _) in entry.DrainPendingRequests())
                    _decision.Respond(handle, TransactionResponse.Rejected(ErrorCode.ConcurrentTransactions));
                break;
            case TransactionTimerKind.Expiry:
                ExpireUnusedIds(now);
                break;
        }

        return _decision;
    }

    /// <summary>Removes and returns all waiting requests when leadership ends.</summary>
    public IReadOnlyList<IRequestHandle> DrainPendingRequests() =>
        [
            .. _entries.Values.SelectMany(
                static entry => entry.DrainPendingRequests(),
                static (_, waiting) => waiting.Ticket
            ),
        ];

    /// <summary>The state of another branch counts only until its transaction is complete.</summary>
    private bool IsValid(StoredTransaction found) => found.IsOpen || found.CoordinatorBranch == BranchId;

    private TransactionDecision AbortUndecided(Func<StoredTransaction, bool> isAffected, in DecisionTime now)
    {
        _decision.Begin();
        foreach (var (id, stored) in _open.Where(each => !each.Value.IsCompleting && isAffected(each.Value)).ToList())
            Abort(id, stored, TransactionEndCause.Branched, now);
        return _decision;
    }

    private void Process(IRequestHandle handle, TransactionRequest request, in DecisionTime now)
    {
        var id = request.TransactionalId;
        if (
            request is EndTransaction { Commits: true }
            && Find(id) is { Status: TransactionStatus.Ongoing } ongoing
            && TransactionRules.HasBranched(ongoing, Metadata)
        )
            Abort(id, ongoing, TransactionEndCause.Branched, now);

        var before = Find(id) is { } found && IsValid(found) ? found : null;
        var step = StepOf(before, request, now.UnixMs);
        if (step.Next is { } next)
        {
            Write(id, next.Status == TransactionStatus.Empty ? next with { CoordinatorBranch = BranchId } : next, now);
            if (next.Status == TransactionStatus.Ongoing && before?.Status != TransactionStatus.Ongoing)
                SetTimeout(id, next, now);
        }

        if (step.Cause is { } cause)
            RequestMarkerWrites(id, cause);
        if (step.Response is { } response)
            _decision.Respond(handle, response);
        else if (_entries[id].EnqueuePending(handle, request))
            _timers.Set(new TransactionTimer(TransactionTimerKind.Wait, id), now.UptimeMs + WaitMsMax);
    }

    private TransactionStep StepOf(StoredTransaction? stored, TransactionRequest request, long nowMs) =>
        request switch
        {
            _ when !TransactionRecordCodec.IsUsableId(request.TransactionalId) => TransactionStep.Reject(
                ErrorCode.InvalidRequest
            ),
            InitProducer init => TransactionRules.Init(stored, init, Settings),
            _ when stored is null => TransactionStep.Reject(ErrorCode.InvalidProducerIdMapping),
            JoinTransaction join => TransactionRules.Join(stored, join, Metadata, nowMs),
            EndTransaction { IsProtocolV2: true } end => TransactionRules.EndByProtocolV2(stored, end, nowMs),
            EndTransaction end => TransactionRules.EndByProtocolV1(
                stored,
                end,
                _entries[end.TransactionalId].HasBegunNext
            ),
        };

    private void Abort(string id, StoredTransaction ongoing, TransactionEndCause cause, in DecisionTime now)
    {
        Write(id, TransactionRules.Fence(ongoing), now);
        RequestMarkerWrites(id, cause);
    }

    private void Write(string id, StoredTransaction? stored, in DecisionTime now)
    {
        var record = new TransactionRecord(
            id,
            stored is null ? null : stored with { UpdatedMs = TransactionRules.TimeOf(Find(id), stored, now.UnixMs) }
        );
        _decision.Append(record);
        Replay(record);
    }

    /// <summary>
    /// The start time may come from another broker's clock, so the remaining time is clamped to at most one full
    /// timeout.
    /// </summary>
    private void SetTimeout(string id, StoredTransaction ongoing, in DecisionTime now) =>
        _timers.Set(
            new TransactionTimer(TransactionTimerKind.Timeout, id),
            now.UptimeMs + ongoing.TimeoutMs - Math.Clamp(now.UnixMs - ongoing.StartedMs, 0, ongoing.TimeoutMs)
        );

    private void RequestMarkerWrites(string id, TransactionEndCause cause)
    {
        var stored = _entries[id].Stored;
        _decision.RequestMarkers(new MarkerWriteRequest(id, stored, stored.MarkerOf(_coordinatorEpoch), cause));
    }

    private void ExpireUnusedIds(in DecisionTime now)
    {
        var horizonMs = now.IsDateTrusted ? now.UnixMs - Settings.IdExpirationMs : long.MinValue;
        var unused = All.Where(row => !row.Stored.IsOpen && row.Stored.UpdatedMs <= horizonMs)
            .Take(ExpiriesMax)
            .ToList();
        foreach (var (id, _) in unused)
            Write(id, null, now);
        _timers.Set(ExpiryTimer, now.UptimeMs + (unused.Count == ExpiriesMax ? ExpiryDelayMs : Settings.ExpiryCheckMs));
    }

    private readonly record struct TransactionTimer(TransactionTimerKind Kind, string TransactionalId);

    private sealed class Entry(StoredTransaction stored)
    {
        private List<(IRequestHandle Ticket, TransactionRequest Request)>? _waiting;

        internal StoredTransaction Stored
        {
            get;
            set => (field, HasBegunNext) = (value, HasBegunNext && value.IsCommitted);
        } = stored;

        /// <summary>True if the producer's next transaction has waited for the markers of its last commit.</summary>
        internal bool HasBegunNext { get; private set; }

        /// <returns>True if this is the first waiting request.</returns>
        internal bool EnqueuePending(IRequestHandle handle, TransactionRequest request)
        {
            HasBegunNext |= request is JoinTransaction && Stored.IsCommitted;
            (_waiting ??= []).Add((handle, request));
            return _waiting.Count == 1;
        }

        internal List<(IRequestHandle Ticket, TransactionRequest Request)> DrainPendingRequests()
        {
            (var waiting, _waiting) = (_waiting, null);
            return waiting ?? [];
        }
    }
}
