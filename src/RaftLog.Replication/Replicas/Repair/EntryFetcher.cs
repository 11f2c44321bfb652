using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Fetches replacements for corrupt entries from the other replicas, one request at a time. Used only on the pump.
/// </summary>
/// <remarks>
/// Entries of equal index and term are equal (log matching, Raft §5.3), so any replica may supply them, committed or
/// not.
/// </remarks>
internal sealed class EntryFetcher(RaftReplica replica, ReplicationServices services)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The replicas from which this replica has received messages. They are also asked for entries, because a closed
    /// replica may not know the current members.
    /// </summary>
    private readonly List<Member> _discoveredSources = [];
    private NodeId _lastSource = NodeId.None;
    private long _sequence;
    private Fetch? _fetch;

    /// <summary>Adds a replica to ask; false if it was added before.</summary>
    internal bool AddSource(Member source)
    {
        if (_discoveredSources.Contains(source))
            return false;
        _discoveredSources.Add(source);
        return true;
    }

    /// <summary>Fetches entries from the start of <paramref name="range"/>, as many as one response holds.</summary>
    internal void Start(LogCorruption range, Action<FetchResult> done)
    {
        var log = replica.Store;

        // The terms of the corrupt entries are certain only if the entries just before and after the range have the
        // same term, or if the range ends the log.
        var isCertain = range.NextIndex > log.LastIndex || log.TermAt(range.Index - 1) == log.TermAt(range.NextIndex);
        var cleanedEnd = CleanedEnd() is var end && range.Offset < end ? end : Offset.Zero;
        var request = new RepairRequest(
            range.Index,
            range.NextIndex - 1,
            isCertain ? null : (range.NextIndex, log.TermAt(range.NextIndex)),
            cleanedEnd
        );
        var sources = replica
            .Node.Configuration.AllMembers()
            .Concat(replica.Corruption.KnownMembers?.Configuration.AllMembers() ?? [])
            .Concat(_discoveredSources)
            .Where(member => !member.IsWitness && member.Node != replica.Node.SelfId)
            .Distinct()
            .OrderBy(member => member.Node != _lastSource);
        _fetch = new Fetch(range, request, new Queue<Member>(sources), done);
        RequestFromNext(_fetch);
    }

    /// <summary>Handles a <see cref="RaftMessageKind.RepairResponse"/>. Its chunk is borrowed for the call.</summary>
    internal void OnResponse(in RaftMessage message)
    {
        if (
            _fetch is not { HasAskedStore: false } fetch
            || message.Sequence != _sequence
            || message.From != fetch.Source
        )
            return;
        if (message.Chunk is { } chunk && EntryBlock.TryDecode(chunk.Span) is { } block && TryAccept(fetch, block))
            return;
        fetch.IsTrimmedElsewhere |= message is { Rejected: true, SnapshotDone: true };
        if (message.Urgent)
            fetch.Awaited.Add(fetch.Source);
        RequestFromNext(fetch);
    }

    /// <summary>Asks the next replica if a response is overdue.</summary>
    internal void CheckTimeout()
    {
        if (
            _fetch is not { HasAskedStore: false } fetch
            || services.Time.GetElapsedTime(fetch.RequestedAt) < RequestTimeout
        )
            return;
        fetch.Awaited.Add(fetch.Source);
        RequestFromNext(fetch);
    }

    /// <summary>
    /// Returns the offset up to which the local log is compacted. A closed replica does not know its compaction
    /// progress, so it assumes that all rewritten segments are compacted.
    /// </summary>
    private Offset CleanedEnd()
    {
        if (!replica.Corruption.AwaitsLeader || !replica.Store.Options.IsCompacted)
            return replica.CleanedEnd;
        var segments = replica.Store.SegmentBoundaries;
        return segments[
            Math.Min(Array.FindLastIndex(segments, static segment => segment.IsRewritten) + 1, segments.Length - 1)
        ].BaseOffset;
    }

    /// <summary>
    /// Completes the fetch if the block begins at the start of the range. Otherwise records where the block begins.
    /// </summary>
    private bool TryAccept(Fetch fetch, EntryBlock block)
    {
        var first = block.Entries[0].Entry;
        var isLater = first.Index > fetch.Range.Index;
        var range = isLater ? fetch.Range with { Index = first.Index, Offset = first.BaseOffset } : fetch.Range;
        if (range.Offset < fetch.Range.Offset || !SegmentRepair.Fits(block, range))
            return false;
        var hasOurTerms = block.Entries.All(each => HasTermOfLog(each.Entry, range));
        if (!hasOurTerms)
        {
            // The received terms differ from the local terms. If the request had no anchor entry, the local terms are
            // certain, so the source is stale. If it had an anchor, the source's log matches, so the local terms in the
            // range are wrong.
            if (fetch.Request.Anchor is null)
                return false;
            Finish(fetch, new FetchResult(null, []) { RefillReason = "the corrupt range contains a leader change" });
            return true;
        }

        if (isLater)
        {
            if (!(fetch.FirstAvailable?.Index <= range.Index))
                fetch.FirstAvailable = (range.Index, range.Offset);
            return false;
        }

        _lastSource = fetch.Source;
        Finish(fetch, new FetchResult(block, []));
        return true;
    }

    private bool HasTermOfLog(in LogEntry entry, LogCorruption range)
    {
        var epochs = replica.Store.Epochs;
        return epochs.TermAt(LogIndex.Max(entry.Index, range.Index)) == entry.Term
            && epochs.TermAt(LogIndex.Min(entry.LastIndex, range.NextIndex - 1)) == entry.Term;
    }

    private void RequestFromNext(Fetch fetch)
    {
        while (fetch.Sources.TryDequeue(out var source))
        {
            if (!services.Liveness.IsAlive(source.Node))
            {
                fetch.Awaited.Add(source.Node);
                continue;
            }

            (fetch.Source, fetch.RequestedAt) = (source.Node, services.Time.GetTimestamp());
            replica.Send(fetch.Request.ToMessage(replica.Node, source, ++_sequence));
            return;
        }

        if (
            !fetch.HasAskedStore
            && replica.Repair.ReadFromStore?.Invoke(fetch.Range, fetch.Request.CleanedEnd) is { } read
        )
        {
            fetch.HasAskedStore = true;
            _ = AwaitStoreAsync(fetch, read);
            return;
        }

        Finish(
            fetch,
            new FetchResult(null, [.. fetch.Awaited.Distinct().OrderBy(static node => node.Value)])
            {
                FirstAvailable = fetch.FirstAvailable,
                RefillReason = fetch.IsTrimmedElsewhere ? "the other replicas have deleted the corrupt entries" : null,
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

        replica.Post(
            new RepairOperation(() =>
            {
                // During an outage of the store, the range is not lost: it waits for this broker to read it.
                if (isUnavailable)
                    fetch.Awaited.Add(replica.Node.SelfId);
                if (block is null || !TryAccept(fetch, block))
                    RequestFromNext(fetch);
            })
        );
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
