using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Fetches replacements for corrupt entries from the other replicas, one request at a time. Used only on the pump.
/// </summary>
/// <remarks>
/// Entries of equal index and term are equal (log matching, Raft §5.3), so any replica may supply them, committed or
/// not.
/// </remarks>
internal sealed class EntryFetcher(
    RaftNode node,
    PartitionLog log,
    ClosedLog closed,
    ReplicaCompactionTracker compaction,
    RepairScheduler scheduler,
    MessageSender sender,
    Func<NodeId, bool> isAlive
)
{
    private static readonly TimeSpan RequestTimeoutMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RequestTimeoutMax = TimeSpan.FromSeconds(128);

    /// <summary>
    /// The replicas from which this replica has received messages. They are also asked for entries, because a closed
    /// replica may not know the current members.
    /// </summary>
    private readonly List<Member> _discoveredSources = [];
    private NodeId _lastSource = NodeId.None;
    private long _sequence;
    private Fetch? _fetch;

    /// <summary>Grows with the delay of late responses, so that a slow link or disk cannot prevent a repair.</summary>
    private TimeSpan _timeout = RequestTimeoutMin;

    /// <summary>The last request to each source that has timed out.</summary>
    private Dictionary<NodeId, (long Sequence, long RequestedAt)>? _overdue;

    /// <summary>
    /// Reads the start of a corrupt range from the object store. Returns null if the store lacks the range, or is not
    /// compacted up to the given offset.
    /// </summary>
    internal Func<LogCorruption, Offset, Task<EntryBlock?>?>? ReadFromStore { get; set; }

    /// <summary>Adds a replica to ask; false if it was added before.</summary>
    internal bool AddSource(Member source)
    {
        if (_discoveredSources.Contains(source))
            return false;
        _discoveredSources.Add(source);
        return true;
    }

    /// <summary>Fetches entries from the start of <paramref name="range"/>, as many as one response holds.</summary>
    /// <param name="range">The corrupt range.</param>
    /// <param name="nextIntact">The first readable entry after the range; beyond the log if there is none.</param>
    /// <param name="done">Receives the result.</param>
    internal void Start(LogCorruption range, LogIndex nextIntact, Action<FetchResult> done)
    {
        // The log knows the terms of its readable entries and of its last entry. The terms of corrupt entries may be
        // too low, and are certain only if no term begins between the known entries.
        var anchor = LogIndex.Min(nextIntact, log.LastIndex);
        var isCertain = anchor <= range.Index || log.TermAt(range.Index - 1) == log.TermAt(anchor);
        var cleanedEnd = CleanedEnd() is var end && range.Offset < end ? end : Offset.Zero;
        var request = new RepairRequest(
            range.Index,
            (isCertain ? range.NextIndex : LogIndex.Min(range.NextIndex, anchor)) - 1,
            isCertain ? null : (anchor, log.TermAt(anchor)),
            cleanedEnd
        );
        var sources = node
            .Configuration.AllMembers()
            .Concat(closed.KnownMembers?.Configuration.AllMembers() ?? [])
            .Concat(_discoveredSources)
            .Where(member => !member.IsWitness && member.Node != node.SelfId)
            .Distinct()
            .OrderBy(member => member.Node != _lastSource);
        _fetch = new Fetch(range, request, new Queue<Member>(sources), done);
        RequestFromNext(_fetch);
    }

    /// <summary>Handles a <see cref="RaftMessageKind.RepairResponse"/>. Its chunk is borrowed for the call.</summary>
    internal void OnResponse(in RaftMessage message)
    {
        if (_overdue?.GetValueOrDefault(message.From) is var (sequence, requestedAt) && sequence == message.Sequence)
        {
            _overdue.Remove(message.From);
            var needed = 2 * scheduler.Time.GetElapsedTime(requestedAt);
            _timeout = needed < RequestTimeoutMax ? needed : RequestTimeoutMax;
        }

        if (
            _fetch is not { HasAskedStore: false } fetch
            || message.Sequence != _sequence
            || message.From != fetch.Source
        )
            return;
        var hasAnchor = message.HintIndex == fetch.Request.Anchor?.Index;
        if (
            message.Chunk is { } chunk
            && EntryBlock.TryDecode(chunk.Span) is { } block
            && TryAccept(fetch, block, hasAnchor)
        )
            return;
        fetch.IsTrimmedElsewhere |= message is { Rejected: true, IsTrimmed: true };
        if (message.IsTemporaryRejection)
            fetch.Awaited.Add(fetch.Source);
        RequestFromNext(fetch);
    }

    /// <summary>Asks the next replica if a response is overdue.</summary>
    internal void CheckTimeout()
    {
        if (
            _fetch is not { HasAskedStore: false } fetch
            || scheduler.Time.GetElapsedTime(fetch.RequestedAt) < (isAlive(fetch.Source) ? _timeout : RequestTimeoutMin)
        )
            return;
        (_overdue ??= [])[fetch.Source] = (_sequence, fetch.RequestedAt);
        fetch.Awaited.Add(fetch.Source);
        RequestFromNext(fetch);
    }

    /// <summary>
    /// Returns the offset up to which the local log is compacted. A closed replica does not know its compaction
    /// progress, so it assumes that all rewritten segments are compacted.
    /// </summary>
    private Offset CleanedEnd()
    {
        if (!closed.IsClosed || !log.Options.IsCompacted)
            return compaction.CleanedEnd;
        var segments = log.SegmentBoundaries;
        return segments[
            Math.Min(Array.FindLastIndex(segments, static segment => segment.IsRewritten) + 1, segments.Length - 1)
        ].BaseOffset;
    }

    /// <summary>
    /// Completes the fetch if the block begins at the start of the range. Otherwise records where the block begins.
    /// </summary>
    /// <param name="block">The received entries.</param>
    /// <param name="hasAnchor">True if the source confirmed that its log contains the request's anchor entry.</param>
    private bool TryAccept(Fetch fetch, EntryBlock block, bool hasAnchor)
    {
        var first = block.Entries[0].Entry;
        var isLater = first.Index > fetch.Range.Index;
        var range = isLater ? fetch.Range with { Index = first.Index, Offset = first.BaseOffset } : fetch.Range;
        if (range.Offset < fetch.Range.Offset || !SegmentRepair.Fits(block, range))
            return false;
        var hasOurTerms = block.Entries.All(each => HasTermOfLog(each.Entry, range));
        if (!hasOurTerms)
        {
            // Without an anchor the local terms are certain, so the source is stale.
            if (fetch.Request.Anchor is not { } anchor)
                return false;

            // Log matching proves the received terms if the source has the anchor, or if the block ends in the anchor's
            // term: that term's leader had both entries in its log (ADR 0029).
            if (!hasAnchor && block.Entries[^1].Entry.Term != anchor.Term)
            {
                if (!fetch.HasAskedStore)
                    fetch.Awaited.Add(fetch.Source);
                return false;
            }
        }

        if (isLater)
        {
            if (!(fetch.FirstAvailable?.Index <= range.Index))
                fetch.FirstAvailable = (range.Index, range.Offset);
            return false;
        }

        _lastSource = fetch.Source;
        Finish(fetch, new FetchResult(block, []) { CorrectsTerms = !hasOurTerms });
        return true;
    }

    private bool HasTermOfLog(in LogEntry entry, LogCorruption range)
    {
        var epochs = log.Epochs;
        return epochs.TermAt(LogIndex.Max(entry.Index, range.Index)) == entry.Term
            && epochs.TermAt(LogIndex.Min(entry.LastIndex, range.NextIndex - 1)) == entry.Term;
    }

    private void RequestFromNext(Fetch fetch)
    {
        while (fetch.Sources.TryDequeue(out var source))
        {
            if (!isAlive(source.Node))
            {
                fetch.Awaited.Add(source.Node);
                continue;
            }

            (fetch.Source, fetch.RequestedAt) = (source.Node, scheduler.Time.GetTimestamp());
            sender.Send(fetch.Request.ToMessage(node, source, ++_sequence));
            return;
        }

        if (!fetch.HasAskedStore && ReadFromStore?.Invoke(fetch.Range, fetch.Request.CleanedEnd) is { } read)
        {
            fetch.HasAskedStore = true;
            _ = AwaitStoreAsync(fetch, read);
            return;
        }

        Finish(
            fetch,
            new FetchResult(null, [.. fetch.Awaited.Distinct().OrderBy(static broker => broker.Value)])
            {
                FirstAvailable = fetch.FirstAvailable,
                IsTrimmedElsewhere = fetch.IsTrimmedElsewhere,
            }
        );
    }

    /// <summary>Waits off the pump for the object store, which is the last source to be asked.</summary>
    private async Task AwaitStoreAsync(Fetch fetch, Task<EntryBlock?> read)
    {
        var (block, isUnavailable) = (default(EntryBlock), false);
        try
        {
            block = await read;
        }
        catch (ObjectStoreException e)
        {
            isUnavailable = !e.IsBadObject;
        }

        scheduler.Post(() =>
        {
            // During an outage of the store, the range is not lost: it waits for this broker to read it.
            if (isUnavailable)
                fetch.Awaited.Add(node.SelfId);
            if (block is null || !TryAccept(fetch, block, hasAnchor: false))
                RequestFromNext(fetch);
        });
    }

    private void Finish(Fetch fetch, FetchResult result)
    {
        _fetch = null;
        fetch.Done(result);
    }

    private sealed record Fetch(
        LogCorruption Range,
        RepairRequest Request,
        Queue<Member> Sources,
        Action<FetchResult> Done
    )
    {
        internal List<NodeId> Awaited { get; } = [];

        internal NodeId Source { get; set; }

        internal long RequestedAt { get; set; }

        internal (LogIndex Index, Offset Offset)? FirstAvailable { get; set; }

        internal bool IsTrimmedElsewhere { get; set; }

        internal bool HasAskedStore { get; set; }
    }
}
