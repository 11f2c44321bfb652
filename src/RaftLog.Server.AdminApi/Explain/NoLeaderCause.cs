using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Explains why a partition has no leader, using the <see cref="ElectionForecast"/> for its voters.</summary>
internal sealed class NoLeaderCause
{
    private readonly PartitionAnalysis _partition;
    private readonly List<ReplicaLog> _reported;
    private readonly List<ReplicaIdentity> _voters;

    // The replica log with the newest Raft configuration. Null if only the metadata has the newest configuration.
    private readonly ReplicaLog? _current;

    private NoLeaderCause(PartitionAnalysis partition)
    {
        _partition = partition;
        _reported = [.. partition.Snapshot.LogsOf(partition.Id)];

        // The metadata misses a membership change if the last leader failed before reporting it.
        _current = Newest(
            _reported.Where(log =>
                log.LastIndex >= partition.Image.State.ConfigurationIndex
                && !log.IsRefilling
                && !log.HasMissedConfiguration
            )
        );
        _voters = [.. partition.Image.State.Voters.Union(_current?.Voters ?? []).Union(_current?.OutgoingVoters ?? [])];
    }

    /// <param name="partition">The leaderless partition.</param>
    /// <param name="hasOtherCauses">True when faults of its brokers or replicas are reported too.</param>
    internal static Cause Of(PartitionAnalysis partition, bool hasOtherCauses) =>
        new NoLeaderCause(partition).Explain(hasOtherCauses);

    private static ReplicaLog? Newest(IEnumerable<ReplicaLog> logs) =>
        logs.Where(static log => !log.IsCorrupt && !log.Replica.IsWitness)
            .MaxBy(static log => (log.LastTerm.Value, log.LastIndex.Value));

    private Cause Explain(bool hasOtherCauses)
    {
        var unable = _voters.FindAll(voter => WhyNoVote(voter) is not null);
        List<ReplicaLog> logs = [.. _voters.Except(unable).Select(LogOf)];
        List<string> evidence =
        [
            .. _voters.Select(voter => $"Broker {voter.Node} {WhyNoVote(voter) ?? DescribeVote(LogOf(voter))}."),
        ];
        if (!Elects(logs))
            return new Cause(Severity.Error, ProblemCodes.NoMajority, Problem(unable), evidence, Advice(logs, unable));
        var terms = _voters.Max(voter => _partition.ReplicaOn(voter.Node.Value)?.Terms ?? 0);
        if (terms > 0)
            evidence.Add($"The term rose by {terms} in {Duration(_partition.Snapshot.Duration)}.");
        return new Cause(
            Severity.Error,
            ProblemCodes.NoElection,
            $"Enough voters of {_partition.Name} are available, but they have not elected a leader.",
            evidence,
            hasOtherCauses
                ? "The voters must be able to reach each other and persist their votes. Fix the other causes listed here."
                : "An election may be in progress. Retry shortly."
        );
    }

    private string Problem(List<ReplicaIdentity> unable)
    {
        var (able, needed) = (_voters.Count - unable.Count, (_voters.Count / 2) + 1);
        if (_voters is [var only])
            return $"The only replica of {_partition.Name} is on broker {only.Node}, and cannot be used.";
        return able < needed
            ? $"It takes {needed} of the {_voters.Count} voters of {_partition.Name} to elect a leader, and {(able == 0 ? "none" : $"only {able}")} can vote."
            : $"{able} of the {_voters.Count} voters of {_partition.Name} can vote, but have no quorum: too few of them are known to have every committed record.";
    }

    private string Advice(List<ReplicaLog> logs, List<ReplicaIdentity> unable)
    {
        const string Unclean = "an unclean election, which may lose records: see docs/operating/lost-majority.md.";

        // Unreachable brokers come first, because starting a broker is the simplest remedy.
        var absent = unable.Where(voter => !_partition.IsLost(voter)).OrderBy(IsRunning).ToList();
        var down = absent.FindAll(voter => !IsRunning(voter));
        for (var count = 1; count <= absent.Count; count++)
        {
            if (!Elects([.. logs, .. absent.Take(count).Select(AssumeClean)]))
                continue;
            const string Elected = "the partition then elects a leader automatically.";
            const string Otherwise = $"If the replicas are permanently lost, the only option is {Unclean}";
            if (count > down.Count)
            {
                var first = down.Count > 0 ? $"Bring back {BrokersOf(down)}, and fix" : "Fix";
                return $"{first} the replica on {BrokersOf(absent.Where(IsRunning))}: {Elected} "
                    + $"The log of a running broker shows why its replica cannot vote: see docs/operating/corruption.md. {Otherwise}";
            }

            var isAnyEnough = count < down.Count && Elects([.. logs, .. down.TakeLast(count).Select(AssumeClean)]);
            var brokers = isAnyEnough ? $"{count} of {BrokersOf(down)}" : BrokersOf(down.Take(count));
            return $"Bring back {brokers}: {Elected} {Otherwise}";
        }

        return _voters.TrueForAll(voter => voter.IsWitness || _partition.IsLost(voter))
            ? "Start one of the partition's brokers with its original data directory. If all those directories are lost, "
                + (
                    !RestoreCommands.CanReplace(_partition.Snapshot.Image, _partition.Topic)
                        ? $"restart the partition empty: raftlog partition elect-leader {Phrases.ShellArgument($"{_partition.Name}")} --unclean"
                        : $"restore the topic from its backup: {RestoreCommands.Replace(_partition.Topic.Name, _partition.Id.Partition)}"
                )
            : $"Waiting does not help. The partition needs {Unclean}";

        bool IsRunning(ReplicaIdentity voter) => _partition.Snapshot.IsReachable(voter.Node.Value);

        static string BrokersOf(IEnumerable<ReplicaIdentity> voters) =>
            Brokers(voters.Select(static voter => voter.Node.Value));
    }

    private bool Elects(List<ReplicaLog> logs) => ElectionForecast.CanElectLeader(logs, _partition.Image.State);

    private string? WhyNoVote(ReplicaIdentity voter)
    {
        if (!_partition.Snapshot.IsReachable(voter.Node.Value))
            return "is unreachable";
        if (_partition.IsLost(voter))
            return "has lost its replica with its data directory";
        var log = _reported.Find(log => log.Replica == voter);
        var fault = FaultOf(voter);
        if (fault is ReplicaCondition.Failed or ReplicaCondition.Offline)
            return "cannot open its replica";
        if (log?.IsCorrupt ?? fault == ReplicaCondition.Damaged)
            return "has a corrupt replica";
        var reportsLogs = _partition.Snapshot.Observations.GetValueOrDefault(voter.Node.Value)?.Logs is not null;
        return log is null && reportsLogs ? $"has not opened its {(voter.IsWitness ? "witness" : "replica")}" : null;
    }

    private string DescribeVote(ReplicaLog log) =>
        log switch
        {
            _ when !_reported.Contains(log) => log.IsSuspect
                ? "may have lost records, and does not report whether it can vote"
                : "is reachable, but does not report whether it can vote",
            { IsRefilling: true } => "lost its log and is refilling: its vote counts only when all voters vote",
            { HasMissedConfiguration: true } => "missed a membership change: its vote counts only when all voters vote",
            { IsSuspect: true } => "may have lost acknowledged records: its vote counts only when all voters vote",
            { Replica.IsWitness: true } when IsAheadOfReplicas(log) =>
                "is a witness of records that no running replica has: its vote counts only when all voters vote",
            { Replica.IsWitness: true } => "can vote, as a witness",
            _ => $"can vote: it is in term {log.Term}, and its log ends at offset {log.End}",
        };

    private bool IsAheadOfReplicas(ReplicaLog witness) =>
        Newest(_reported) is { } newest
        && (witness.LastTerm.Value, witness.LastIndex.Value).CompareTo((newest.LastTerm.Value, newest.LastIndex.Value))
            > 0;

    /// <summary>Returns a voter's reported log, or else the log that its replica's condition suggests.</summary>
    private ReplicaLog LogOf(ReplicaIdentity voter) =>
        _reported.Find(log => log.Replica == voter)
        ?? (
            FaultOf(voter) == ReplicaCondition.Refilling
                ? AssumeClean(voter) with
                {
                    IsSuspect = true,
                    IsRefilling = true,
                }
                : AssumeClean(voter)
        );

    private ReplicaCondition? FaultOf(ReplicaIdentity voter) =>
        voter.IsWitness ? null : _partition.ReplicaOn(voter.Node.Value)?.Trouble;

    /// <summary>
    /// Assumes the best case for a voter whose state is unknown: it has every entry that any other voter has.
    /// </summary>
    private ReplicaLog AssumeClean(ReplicaIdentity voter)
    {
        var longest = _reported.MaxBy(static log => (log.LastTerm.Value, log.LastIndex.Value));
        var floor = ElectionForecast.FloorOf(_partition.Image.State);
        return new ReplicaLog(_partition.Id.Group, voter)
        {
            LastTerm = longest is not null && longest.LastTerm > floor.Term ? longest.LastTerm : floor.Term,
            LastIndex = longest is not null && longest.LastIndex > floor.Index ? longest.LastIndex : floor.Index,
            Voters = _current?.Voters ?? _partition.Image.State.Voters,
            OutgoingVoters = _current?.OutgoingVoters ?? [],
        };
    }
}
