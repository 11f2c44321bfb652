using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Checks the promises of groups: at-least-once delivery, and durable commits.</summary>
internal sealed class GroupLedger(World world, UncleanElections elections)
{
    private readonly Dictionary<(string Group, TopicPartition Partition), List<Commit>> _commits = [];
    private readonly HashSet<(string Group, string Value)> _delivered = [];

    internal void Delivered(string group, List<Record> records) =>
        records.ForEach(record => _delivered.Add((group, record.Value)));

    /// <summary>Returns the records that the group has not received yet.</summary>
    internal IEnumerable<Record> Undelivered(string group, IEnumerable<Record> records) =>
        records.Where(record => !_delivered.Contains((group, record.Value)));

    internal Commit Committing(string group, TopicPartition partition, long offset, bool isAfterRemoval)
    {
        var commit = new Commit(offset, world.Now, isAfterRemoval);
        _commits.TryAdd((group, partition), []);
        _commits[(group, partition)].Add(commit);
        return commit;
    }

    /// <summary>True if a removed member's commit past this record may have taken effect.</summary>
    internal bool WasSkippedByRemovedMember(string group, Record record) =>
        _commits
            .GetValueOrDefault((group, record.Partition), [])
            .Exists(commit => commit.IsAfterRemoval && commit.Offset > record.Offset);

    /// <summary>The offset must be that of a commit that no acknowledged commit has followed.</summary>
    internal void Fetched(string group, TopicPartition partition, long offset, TimeSpan sentAt)
    {
        if (elections.Any || !_commits.TryGetValue((group, partition), out var commits))
            return;
        if (
            commits.Where(commit => commit.AcknowledgedAt < sentAt).MaxBy(static commit => commit.SentAt)
            is not { } latest
        )
            return;
        if (!commits.Exists(commit => commit.Offset == offset && !(commit.AcknowledgedAt < latest.SentAt)))
            world.Fail(
                "AcknowledgedCommitsSurvive",
                $"{group} committed {latest.Offset} for {partition}, and then fetched {offset}"
            );
    }

    /// <summary>A commit is <c>IsAfterRemoval</c> if its member knew that it was no longer in the group.</summary>
    internal sealed record Commit(long Offset, TimeSpan SentAt, bool IsAfterRemoval)
    {
        /// <summary>Null if the commit may take effect at any later time, or never.</summary>
        internal TimeSpan? AcknowledgedAt { get; set; }
    }
}
