namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>Reads committed offsets, group state and whole topics with a client that is never disconnected.</summary>
internal sealed class Observer(ModelRunState scene)
{
    private const int PollTicks = 5;

    private volatile Commits _commits = new(Epoch: -1, []);

    private RaftLogClient Client => scene.Cluster.Client;

    /// <summary>Checks the group's offsets every few ticks.</summary>
    internal async Task WatchCommitsAsync(CancellationToken stop)
    {
        for (; !stop.IsCancellationRequested; await scene.Clock.WaitAsync(PollTicks, CancellationToken.None))
        {
            try
            {
                var epoch = scene.Ledger.Epoch;
                var offsets = scene.Workload.IsQueue
                    ? (await Client.Admin.ListShareOffsetsAsync(scene.Group, stop)).ToDictionary(
                        static o => o.Key.Partition,
                        static o => o.Value.StartOffset
                    )
                    : (await Client.Admin.ListGroupOffsetsAsync(scene.Group, stop)).ToDictionary(
                        static o => o.Key.Partition,
                        static o => o.Value
                    );
                scene.Ledger.CheckCommits(offsets, epoch);
                _commits = new Commits(epoch, offsets);
            }
            catch (Exception e)
                when (e is RaftLogException || (e is OperationCanceledException && stop.IsCancellationRequested))
            {
                // The next poll may succeed.
            }
        }
    }

    /// <summary>Describes a record that is not yet processed and committed; null if there is none.</summary>
    internal string? FindUnfinished(Entry[] known)
    {
        var commits = _commits;
        foreach (var entry in known)
        {
            if (!entry.Item.IsProcessed)
                return $"{entry} was not processed";

            // A transactional consumer commits a skipped record only with the next batch.
            if (entry.Item.Kind == ItemKind.Poison && scene.Workload.AckMode == AckMode.Transactional)
                continue;
            if (
                commits.Epoch != scene.Ledger.Epoch
                || commits.Offsets.GetValueOrDefault(entry.Partition) <= entry.Offset
            )
                return $"{entry} was not committed";
        }

        return null;
    }

    /// <summary>
    /// True if the group may be waiting for the session of a member that is gone, or of a classic join whose response
    /// was lost.
    /// </summary>
    internal async Task<bool> MayAwaitTimeoutAsync(IEnumerable<string> members, CancellationToken ct)
    {
        try
        {
            var group = await Client.Admin.DescribeGroupAsync(scene.Group, ct);
            var unmatched = members.ToHashSet();
            return group.State is "PreparingRebalance" or "CompletingRebalance"
                || group.Members.Any(m => !unmatched.Remove(m.ClientId));
        }
        catch (RaftLogException)
        {
            return false;
        }
    }

    /// <summary>Reads a topic's committed records; null after an injected fault or during a leader change.</summary>
    internal async Task<List<Entry>?> TryReadAsync(string topic, CancellationToken ct)
    {
        var options = new ReaderOptions<string, Item>
        {
            ValueDeserializer = new ItemDeserializer(scene.Ledger, static _ => { }),
            FetchWaitMax = ModelRunState.FetchWait,
        };
        await using var reader = Client.CreateReader(topic, options);
        try
        {
            return await reader
                .ReadAsync(Position.Earliest, until: Position.End, ct)
                .Select(static r => Entry.Of(r))
                .ToListAsync(ct);
        }
        catch (RaftLogException)
        {
            return null;
        }
    }

    /// <summary>
    /// Describes an input record that has neither an output nor a dead letter yet; null if there is none.
    /// </summary>
    internal async Task<string?> FindMissingOutputAsync(CancellationToken ct)
    {
        var output = await TryReadAsync(scene.Output, ct);
        var deadLetters = scene.Workload.IsHosted ? await TryReadAsync(scene.DeadLetters, ct) : [];
        if (output is null || deadLetters is null)
            return "the output cannot be read";
        var results = output.Concat(deadLetters).ToLookup(static e => e.Item);
        foreach (var copies in results.Where(r => scene.Workload.HasTransactions && r.Count() > 1))
            scene.History.Fail(
                Check.ExactlyOnceOutput,
                $"the output and the dead letters have {string.Join(" and ", copies)}"
            );
        return scene
            .Ledger.Known()
            .Where(e => !results.Contains(e.Item) && (scene.Workload.IsHosted || e.Item.Kind != ItemKind.Poison))
            .Select(static e => $"{e} has neither an output nor a dead letter")
            .FirstOrDefault();
    }

    private sealed record Commits(int Epoch, Dictionary<int, long> Offsets);
}
