using System.Collections.Immutable;
using System.Security.Cryptography;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Handles unclean ElectLeaders (key 43): a partition that has permanently lost its majority recovers from the best
/// surviving log (ADR 0013).
/// </summary>
/// <param name="survey">The state of the replica logs on the live brokers.</param>
/// <param name="isNamed">False omits the partitions that have a leader, and elects no empty replica.</param>
internal sealed class UncleanElection(MetadataImage image, ReplicaSurvey survey, bool isNamed)
{
    private readonly ILookup<RaftGroupId, ReplicaLog> _logs = survey.Logs.ToLookup(static log => log.Group);
    private readonly Dictionary<
        RaftGroupId,
        (PartitionImage Partition, PartitionSurvivor Survivor, LogIndex LastIndex, Branch Branch)
    > _chosen = [];

    public Decision<ImmutableArray<ElectionResult>> Decide(ImmutableArray<(string Topic, int Partition)> partitions)
    {
        var results = partitions
            .Distinct()
            .ToDictionary(
                static row => row,
                row =>
                    LeaderElection.Find(image, row.Topic, row.Partition, out var topic)
                    ?? DecidePartition(topic!, topic!.Partitions[row.Partition])
            );
        return new(
            Records(),
            [
                .. partitions
                    .Select(row => results[row])
                    .Where(result =>
                        isNamed
                        || result.Error is not (ErrorCode.ElectionNotNeeded or ErrorCode.UnknownTopicOrPartition)
                    ),
            ]
        );
    }

    private ElectionResult DecidePartition(TopicImage topic, PartitionImage partition)
    {
        var group = topic.GroupOf(partition.Index);
        var logs = _logs[group].ToList();
        if (logs.Exists(static log => log.IsLeader))
            return Reject(LeaderElection.NotNeeded, ErrorCode.ElectionNotNeeded);
        if (FindBlocker(partition, logs) is { } blocker)
            return Postpone(blocker);
        if (BestOf(logs) is not { } best)
            return Reject(
                "Eligible topic partition leaders are not available: no live broker has an intact log for the partition."
                    + (
                        logs.Exists(static log => log.IsCorrupt) && !topic.IsInternal
                            ? AdviseWithoutLog(topic, partition)
                            : ""
                    )
            );

        // A broker that started without its volume has new, empty replicas. Electing one would discard the whole
        // partition, even if the volume returns.
        if (!isNamed && best.LastIndex == LogIndex.Zero && partition.State.IsReported)
            return Reject(
                "Only empty replicas are available: start a broker with its original data directory, "
                    + (
                        !RestoreCommands.CanReplace(image, topic)
                            ? ""
                            : $"restore the backup with '{RestoreCommands.Replace(topic.Name, partition.Index)}', "
                    )
                    + "or name the partition to discard all its records."
            );

        // Wrongly predicting that an ordinary election can succeed would keep the partition offline permanently, so the
        // forecast does not count on voters that are refilling a lost log.
        if (ElectionForecast.CanElectLeader(logs.FindAll(static log => !log.IsRefilling), partition.State))
            return Postpone(
                "A majority of the partition's voters is available and can elect a leader without data loss."
            );
        var loss = survey.Losses is null ? new(best) : survey.Losses.GetValueOrDefault(group);
        if (
            loss is null
            || (loss.Log.Replica, loss.Log.LastTerm, loss.Log.LastIndex)
                != (best.Replica, best.LastTerm, best.LastIndex)
        )
            return Postpone("The partition's replicas changed during the election: retry if it is still offline.");
        if (loss.Objection is { } objection)
            return Reject(objection, ErrorCode.PolicyViolation);
        var highest = Math.Max(partition.LeaderEpoch.Value, logs.Max(static log => log.Term.Value));

        // The 32-bit leader epoch allows about two thousand unclean elections per partition.
        return highest > int.MaxValue - (2 * Term.UncleanElectionStep)
            ? Reject("The partition has too few leader epochs left for an unclean election.")
            : Elect(topic, partition, loss, new Term(highest + Term.UncleanElectionStep));

        ElectionResult Reject(string message, ErrorCode error = ErrorCode.EligibleLeadersNotAvailable) =>
            new(topic.Name, partition.Index, error, message);

        ElectionResult Postpone(string message) => Reject(message) with { IsTransient = true };
    }

    private ElectionResult Elect(TopicImage topic, PartitionImage partition, ElectionLoss loss, Term epoch)
    {
        var best = loss.Log;
        var knownEnd = _logs[best.Group].Where(static log => !log.IsCorrupt).Max(static log => log.End);
        var survivor = new PartitionSurvivor(best.Replica, epoch, loss.SharedEnd, knownEnd) { Markers = loss.Outcomes };
        var branchId = NextBranchId(topic.BranchOf(partition.Index), epoch);
        var branch = topic.Fork(partition.Index, branchId, best.LastTerm, survivor.End);

        // An empty log starts at 0 again, whatever an earlier restore has brought back.
        branch = branch with { Start = Math.Min(branch.Start, best.End.Value) };
        if (survivor.End < best.End && !partition.LeaderEpoch.IsInOtherHistoryThan(best.LastTerm))
            branch = branch with { Tail = (best.LastTerm.Value, best.End.Value) };
        _chosen.Add(best.Group, (partition, survivor, best.LastIndex, branch));
        var consequences = loss.DescribeConsequences(topic.Name);
        var message = $"Records starting at offset {survivor.End} may be lost. {consequences}".TrimEnd();
        return new(topic.Name, partition.Index, Message: message, Survivor: survivor)
        {
            Log = best,
            Consequences = consequences,
        };
    }

    private string AdviseWithoutLog(TopicImage topic, PartitionImage partition) =>
        " Restore a replica's directory and restart its broker, or "
        + (
            !RestoreCommands.CanReplace(image, topic)
                ? "save the other partitions with 'raftlog consume -p N --until end -o jsonl', and create the topic again."
                : $"restore the backup with '{RestoreCommands.Replace(topic.Name, partition.Index)}'."
        );

    /// <summary>Derives an id, because decisions are deterministic. A branch has one election per epoch.</summary>
    private static Guid NextBranchId(Branch parent, Term epoch) =>
        new(SHA256.HashData([.. parent.Id.ToByteArray(), .. BitConverter.GetBytes(epoch.Value)]).AsSpan(0, 16));

    /// <summary>Returns the reason the best log cannot be determined yet, or null.</summary>
    private string? FindBlocker(PartitionImage partition, List<ReplicaLog> logs)
    {
        var unresponsive = survey.Unresponsive.Where(node => partition.HasReplicaOn(new NodeId(node))).ToList();
        if (unresponsive.Count > 0)
            return $"Brokers {string.Join(", ", unresponsive)} are alive but have not reported their log positions: retry, or stop them if losing their records is acceptable.";

        return logs.Count > 0 && WasElectedDuringSurvey(partition.State, logs)
            ? "A leader was just elected: retry if the partition is still offline."
            : null;
    }

    /// <summary>
    /// True when a live leader reported a later term than any surveyed replica has. A term that was reported before the
    /// survey does not count: that leader has since lost its log or was restored from a backup, and will never report
    /// again.
    /// </summary>
    private bool WasElectedDuringSurvey(ReportedState state, List<ReplicaLog> logs)
    {
        var group = logs[0].Group;
        var epochAtStart =
            survey.ImageAtStart is { } start && start.TryGetTopic(group.TopicId, out var topic)
                ? topic.Partitions[group.Partition].LeaderEpoch
                : Term.Zero;
        return state.ReportNumber > 0
            && state.LeaderEpoch > epochAtStart
            && state.LeaderEpoch > logs.Max(static log => log.Term)
            && IsLive(state.Leader);
    }

    /// <summary>
    /// Returns the log with the highest last term, and among those the highest last index. That log contains every
    /// acknowledged entry that any of the logs has (Raft §5.4.1). A replica's suspect or refilling status only breaks
    /// ties, because its last term and index already reflect any missing entries.
    /// </summary>
    /// <remarks>An empty, refilling replica must not replace a corrupt log, which can be repaired.</remarks>
    private static ReplicaLog? BestOf(List<ReplicaLog> logs) =>
        logs.Where(static log => !log.IsCorrupt && !log.Replica.IsWitness)
            .Where(log =>
                !log.IsRefilling || log.LastIndex > LogIndex.Zero || !logs.Exists(static each => each.IsCorrupt)
            )
            .OrderByDescending(static log => log.LastTerm.Value)
            .ThenByDescending(static log => log.LastIndex.Value)
            .ThenBy(static log => log.IsRefilling)
            .ThenBy(static log => log.IsSuspect)
            .ThenBy(static log => log.Replica.Node.Value)
            .FirstOrDefault();

    private ImmutableArray<MetadataRecord> Records()
    {
        if (_chosen.Count == 0)
            return [];
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        records.Add(
            new SurvivorsRecord([.. _chosen.Select(static row => new SurvivorRow(row.Key, row.Value.Survivor))])
        );
        records.Add(
            new PartitionStatesRecord([
                .. _chosen.Select(static row => new PartitionStateRow(
                    row.Key,
                    SoleVoterState(row.Value.Survivor, row.Value.LastIndex)
                )),
            ])
        );
        records.Add(new BranchesRecord([.. _chosen.Select(static row => (row.Key, row.Value.Branch))]));
        var topics = _chosen.Keys.Select(group => image.TopicsById[group.TopicId]);
        records.AddRange(ClusterDecisions.RecordRecoveryTime(image, topics, survey.NowMs));

        // The other replicas rejoin as new replicas, through an ordinary reassignment.
        var targets = ImmutableArray.CreateBuilder<PartitionTarget>();
        var ended = ImmutableArray.CreateBuilder<EndedReassignment>();
        foreach (var (group, (partition, survivor, lastIndex, _)) in _chosen)
        {
            var wanted = partition.Wanted;
            if (!(partition with { State = SoleVoterState(survivor, lastIndex) }).HasExactVoters(wanted))
                targets.Add(new(group, wanted));
            else if (partition.HasTarget)
                ended.Add(new(group, IsReached: true));
        }

        if (targets.Count > 0)
            records.Add(new SetTargetsRecord(targets.ToImmutable()));
        if (ended.Count > 0)
            records.Add(new ClearTargetsRecord(ended.ToImmutable()));
        return records.ToImmutable();
    }

    private static ReportedState SoleVoterState(PartitionSurvivor survivor, LogIndex lastIndex) =>
        new()
        {
            Leader = survivor.Replica.Node,
            LeaderEpoch = survivor.Epoch,
            InSync = [survivor.Replica.Node],
            Voters = [survivor.Replica],
            Learners = [],
            ConfigurationIndex = lastIndex + 1,
            ReportNumber = 0,
        };

    private bool IsLive(NodeId node) => image.TryGetBroker(node, out var broker) && !broker.IsFenced;
}
