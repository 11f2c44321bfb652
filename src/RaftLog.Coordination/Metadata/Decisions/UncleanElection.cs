using System.Collections.Immutable;
using System.Security.Cryptography;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Handles unclean ElectLeaders (key 43): a partition that has permanently lost its majority recovers from the best
/// surviving log (ADR 0013).
/// </summary>
/// <param name="survey">The state of the replica logs on the live brokers.</param>
internal sealed class UncleanElection(MetadataImage image, ReplicaSurvey survey)
{
    private readonly ILookup<RaftGroupId, ReplicaLog> _logs = survey.Logs.ToLookup(static log => log.Group);
    private readonly Dictionary<
        RaftGroupId,
        (PartitionImage Partition, PartitionSurvivor Survivor, LogIndex LastIndex, Branch Branch)
    > _chosen = [];

    private bool IsSupportedByAllBrokers => image.FormatLevel >= ClusterFeatures.UncleanElectionLevel;

    /// <param name="partitions">
    /// The partitions, or null for all. With null, partitions that have a leader are omitted from the response.
    /// </param>
    public Decision<ImmutableArray<ElectionResult>> Decide(ImmutableArray<(string Topic, int Partition)>? partitions)
    {
        var results = partitions is { } named
            ?
            [
                .. named.Select(row =>
                    LeaderElection.Find(image, row.Topic, row.Partition, out var topic)
                    ?? DecidePartition(topic!, topic!.Partitions[row.Partition], isNamed: true)
                ),
            ]
            : image
                .TopicsByName.Values.SelectMany(topic =>
                    topic.Partitions.Select(partition => DecidePartition(topic, partition, isNamed: false))
                )
                .Where(static result => result.Error != ErrorCode.ElectionNotNeeded)
                .ToImmutableArray();
        return new(Records(), results);
    }

    private ElectionResult DecidePartition(TopicImage topic, PartitionImage partition, bool isNamed)
    {
        var group = topic.GroupOf(partition.Index);
        if (_chosen.TryGetValue(group, out var chosen))
            return Elected(chosen.Survivor);
        var logs = _logs[group].ToList();
        if (logs.Exists(static log => log.IsLeader) || (!IsSupportedByAllBrokers && HasReportedLeader(partition)))
            return Reject(ErrorCode.ElectionNotNeeded, LeaderElection.NotNeeded);
        if (FindBlocker(partition, logs) is { } blocker)
            return Reject(ErrorCode.EligibleLeadersNotAvailable, blocker);
        var best = BestOf(logs);
        if (best is null)
            return Reject(
                ErrorCode.EligibleLeadersNotAvailable,
                "Eligible topic partition leaders are not available: no live broker has an intact log for the partition."
            );

        // A broker that started without its volume has new, empty replicas. Electing one would discard the whole
        // partition, even if the volume returns.
        if (!isNamed && best.LastIndex == LogIndex.Zero && partition.State.IsReported)
            return Reject(
                ErrorCode.EligibleLeadersNotAvailable,
                "Only empty replicas are available: start a broker with its original data directory, or name the partition to discard all its records."
            );

        // Exclude voters that are refilling a lost log, because a broker of release 0.1.0 does not count their votes.
        // Wrongly predicting that an ordinary election can succeed would keep the partition offline permanently.
        if (ElectionForecast.CanElectLeader(logs.FindAll(static log => !log.IsRefilling), partition.State))
            return Reject(
                ErrorCode.EligibleLeadersNotAvailable,
                "A majority of the partition's voters is available and can elect a leader without data loss."
            );
        var highest = Math.Max(partition.LeaderEpoch.Value, logs.Max(static log => log.Term.Value));

        // The 32-bit leader epoch allows about two thousand unclean elections per partition.
        if (highest > int.MaxValue - (2 * Term.UncleanElectionStep))
            return Reject(
                ErrorCode.EligibleLeadersNotAvailable,
                "The partition has too few leader epochs left for an unclean election."
            );
        var survivor = new PartitionSurvivor(
            best.Replica,
            new Term(highest + Term.UncleanElectionStep),
            best.End,
            logs.Where(static log => !log.IsCorrupt).Select(static log => log.End).Aggregate(Offset.Max)
        );
        var branchId = NextBranchId(topic.BranchOf(partition.Index), survivor.Epoch);
        var branch = topic.Fork(partition.Index, branchId, best.LastTerm, best.End);
        _chosen.Add(group, (partition, survivor, best.LastIndex, branch));
        return Elected(survivor);

        ElectionResult Elected(PartitionSurvivor elected) =>
            new(topic.Name, partition.Index, Message: DescribeLoss(topic.Name, elected.End), Survivor: elected);

        ElectionResult Reject(ErrorCode error, string message) => new(topic.Name, partition.Index, error, message);
    }

    private static string DescribeLoss(string topic, Offset end) =>
        $"Records starting at offset {end} may be lost. "
        + topic switch
        {
            TopicNames.ConsumerOffsets =>
                "A group whose first commits are among them follows auto.offset.reset, and can skip records.",
            TopicNames.TransactionState =>
                "Its transactional producers must restart. A transaction that began among those records hangs: find it with 'raftlog txn list --topic TOPIC'.",
            _ => "Transactions that are open at that offset are aborted, with their earlier records.",
        };

    /// <summary>Derives an id, because decisions are deterministic. A branch has one election per epoch.</summary>
    private static Guid NextBranchId(Branch parent, Term epoch) =>
        new(SHA256.HashData([.. parent.Id.ToByteArray(), .. BitConverter.GetBytes(epoch.Value)]).AsSpan(0, 16));

    /// <summary>Returns the reason the best log cannot be determined yet, or null.</summary>
    private string? FindBlocker(PartitionImage partition, List<ReplicaLog> logs)
    {
        if (image.CheckFormatLevel(ClusterFeatures.UncleanElectionLevel, "An unclean election") is { } tooEarly)
            return tooEarly;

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
    private static ReplicaLog? BestOf(List<ReplicaLog> logs) =>
        logs.Where(static log =>
                !log.IsCorrupt && !log.Replica.IsWitness && !(log.IsRefilling && log.LastIndex == LogIndex.Zero)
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
        if (image.FormatLevel >= ClusterFeatures.BranchLevel)
            records.Add(new BranchesRecord([.. _chosen.Select(static row => (row.Key, row.Value.Branch))]));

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

    /// <summary>
    /// Estimates from the last report whether the partition has a leader. Used in clusters with older releases, which
    /// are not surveyed.
    /// </summary>
    private bool HasReportedLeader(PartitionImage partition) =>
        IsLive(partition.Leader)
        && partition.State.Voters.Count(voter => IsLive(voter.Node)) > partition.State.Voters.Length / 2;

    private bool IsLive(NodeId node) => image.TryGetBroker(node, out var broker) && !broker.IsFenced;
}
