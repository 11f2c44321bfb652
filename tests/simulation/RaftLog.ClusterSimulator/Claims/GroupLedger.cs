using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Checks the promises of groups: at-least-once delivery, and durable commits.</summary>
internal sealed class GroupLedger(World world, Losses losses)
{
    private readonly Dictionary<(string Group, TopicPartition Partition), List<Commit>> _commits = [];
    private readonly HashSet<(string Group, string Value)> _delivered = [];
    private readonly HashSet<(string Group, string Value)> _deliveredSinceRecovery = [];
    private readonly HashSet<(string Group, string Value)> _lostOutputs = [];
    private readonly List<Fetch> _fetches = [];
    private readonly List<KeptPosition> _kept = [];

    internal void Delivered(string group, List<Record> records)
    {
        _delivered.UnionWith(records.Select(record => (group, record.Value)));
        _deliveredSinceRecovery.UnionWith(records.Select(record => (group, record.Value)));
    }

    /// <summary>Notes that the cluster has gone back, and has lost the outputs of later deliveries.</summary>
    internal void Recovered() => _deliveredSinceRecovery.Clear();

    /// <summary>Returns the records that the group has not received yet.</summary>
    internal IEnumerable<Record> Undelivered(string group, IEnumerable<Record> records) =>
        records.Where(record => !_delivered.Contains((group, record.Value)) && !WasSkipped(group, record));

    /// <summary>
    /// Notes the commit of a position that an application has kept. No broker can reject a lost position once new
    /// records have reached it, so the group may skip those records (docs/known-issues.md).
    /// </summary>
    internal KeptPosition MaySkip(string group, TopicPartition partition, long position)
    {
        _kept.Add(new(group, partition, position));
        return _kept[^1];
    }

    /// <summary>Notes that the outputs of everything that a group has received so far may be lost.</summary>
    internal void LoseOutputs(string group) => _lostOutputs.UnionWith(_delivered.Where(each => each.Group == group));

    internal bool MayLackOutput(string group, Record input) =>
        _lostOutputs.Contains((group, input.Value))
        || (!_deliveredSinceRecovery.Contains((group, input.Value)) && WasSkipped(group, input));

    internal Commit Committing(string group, TopicPartition partition, long offset)
    {
        var commit = new Commit(offset, world.Now);
        _commits.TryAdd((group, partition), []);
        _commits[(group, partition)].Add(commit);
        return commit;
    }

    internal void Fetched(string group, TopicPartition partition, long offset, TimeSpan sentAt) =>
        _fetches.Add(new(group, partition, offset, sentAt, world.Now));

    /// <summary>Runs at the end, because a fetch can see a loss before the operator does.</summary>
    internal void CheckFetches() => _fetches.ForEach(Check);

    /// <summary>
    /// The offset must be that of a commit that no acknowledged commit has followed. An election moves it back only as
    /// far as records are lost.
    /// </summary>
    private void Check(Fetch fetch)
    {
        var commits = _commits
            .GetValueOrDefault((fetch.Group, fetch.Partition), [])
            .FindAll(commit => commit.SentAt <= fetch.At);
        if (
            commits.FindLast(commit => commit.AcknowledgedAt < fetch.SentAt) is not { } latest
            || losses
                .Of(TopicNames.ConsumerOffsets)
                .Any(loss => loss.BegunAt <= fetch.At && loss.SettledAt >= latest.SentAt)
        )
            return;
        var offsets = commits
            .Where(commit => !(commit.AcknowledgedAt < latest.SentAt))
            .Select(static commit => commit.Offset);
        var rewinds = losses
            .Of(fetch.Partition)
            .Where(loss => loss.BegunAt <= fetch.At)
            .Select(static loss => loss.IsElection ? loss.From : PartitionReader.Latest)
            .ToList();
        if (rewinds.Count == 0 ? !offsets.Contains(fetch.Offset) : fetch.Offset < offsets.Concat(rewinds).Min())
            world.Fail(
                "AcknowledgedCommitsSurvive",
                $"{fetch.Group} committed {latest.Offset} for {fetch.Partition}, and fetched {fetch.Offset} at {fetch.At.TotalSeconds:F4}"
            );
    }

    private bool WasSkipped(string group, Record record) =>
        losses.Of(record.Partition).Any(loss => loss.From <= record.Offset)
        && _kept.Exists(kept =>
            !kept.IsWithdrawn
            && (kept.Group, kept.Partition) == (group, record.Partition)
            && record.Offset < kept.Position
        );

    internal sealed record KeptPosition(string Group, TopicPartition Partition, long Position)
    {
        /// <summary>Set if the broker has rejected the commit, or had to.</summary>
        internal bool IsWithdrawn { get; set; }
    }

    private sealed record Fetch(string Group, TopicPartition Partition, long Offset, TimeSpan SentAt, TimeSpan At);

    internal sealed record Commit(long Offset, TimeSpan SentAt)
    {
        /// <summary>Null if the commit may take effect at any later time, or never.</summary>
        internal TimeSpan? AcknowledgedAt { get; set; }
    }
}
