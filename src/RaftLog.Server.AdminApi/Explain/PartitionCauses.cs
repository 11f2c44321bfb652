using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Sampling;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Finds the reasons that a partition has no leader, rejects produces, or has lagging replicas.</summary>
internal static class PartitionCauses
{
    internal static List<Cause> Of(PartitionAnalysis partition)
    {
        List<Cause> underlying =
        [
            .. BrokerCauses.Of(partition.Snapshot, partition.Members),
            .. Disks(partition),
            .. Replicas(partition),
        ];

        // A full disk that blocks the partition is the root cause, so it comes first.
        var fullDisks = underlying.FindAll(static cause =>
            cause is { Code: ProblemCodes.DiskFull, Severity: Severity.Error }
        );
        if (partition.Leader is null)
            return
            [
                .. fullDisks,
                TieringCauses.OfRestore(partition) ?? NoLeaderCause.Of(partition, underlying.Count > 0),
                .. underlying.Except(fullDisks),
            ];
        if (partition.LeaderState is not { } led)
            return underlying;
        List<Cause> causes =
        [
            .. FencedLeader(partition),
            .. fullDisks,
            .. TooFewInSync(partition, led),
            .. ReassignmentCauses.Of(partition),
            .. underlying.Except(fullDisks),
            .. LaggingFollowers(partition, underlying),
            .. TieringCauses.Of(partition),
            .. MirrorCause.Of(partition),
        ];
        if (TransactionCause.Of(partition) is { } transaction)
            causes.Add(transaction);
        if (led.IsStalled)
            Stalled(partition, causes);
        causes.AddRange(ProduceErrorCauses.Of(partition.Name, partition.Rejections, causes));
        return causes;
    }

    private static IEnumerable<Cause> FencedLeader(PartitionAnalysis partition)
    {
        if (partition.Leader is not { } leader || !partition.Snapshot.IsFenced(leader))
            yield break;
        yield return new Cause(
            Severity.Error,
            "leaderFenced",
            $"Clients cannot find the leader of {partition.Name}, because the controller has fenced broker {leader}.",
            [],
            $"Unless broker {leader} is starting or stopping, check the network between that broker and the controller.",
            "raftlog cluster raft",
            leader
        );
    }

    private static IEnumerable<Cause> TooFewInSync(PartitionAnalysis partition, LeaderObservation led)
    {
        if (led.InSync.Count >= led.InSyncMin)
            yield break;
        var outOfSync = partition
            .Image.State.Voters.Concat(partition.Image.Assignment)
            .Where(static replica => !replica.IsWitness)
            .Select(static replica => replica.Node.Value)
            .Except(led.InSync);
        var full = partition.Members.FindAll(broker =>
            partition.Snapshot.Observations.GetValueOrDefault(broker)?.Disk.IsFull == true
        );
        var repair = outOfSync.Any(partition.Snapshot.IsReachable)
            ? $"Get {Brokers(outOfSync)} back in sync"
            : $"Bring back {Brokers(outOfSync)}";
        yield return new Cause(
            Severity.Error,
            ProblemCodes.UnderMinInSync,
            $"{partition.Name} rejects produce requests with acks=all: min.insync.replicas is {led.InSyncMin}, but the ISR size is {led.InSync.Count}.",
            [
                $"In sync: {Brokers(led.InSync)}. Not in sync: {Brokers(outOfSync)}.",
                .. ProduceErrorCauses.Evidence(partition.Rejections, ErrorCode.NotEnoughReplicas),
            ],
            full.Count > 0
                ? $"Free disk space on {Brokers(full)} first."
                : $"{repair}. If producers cannot wait, lower min.insync.replicas temporarily: "
                    + $"a record is then acknowledged with {Count(led.InSync.Count, "copy", "copies")}{(led.InSync.Count > 1 ? "" : ", and is lost if that disk fails")}.",
            full.Count == 0 && led.InSync.Count > 1
                ? $"raftlog topic config set {ShellArgument(partition.Topic.Name)} min.insync.replicas={led.InSync.Count}"
                : null
        );
    }

    private static IEnumerable<Cause> Disks(PartitionAnalysis partition)
    {
        foreach (var broker in partition.Members)
        {
            if (!partition.Snapshot.Observations.TryGetValue(broker, out var observation))
                continue;
            if (observation.Disk.IsFull)
            {
                var leads = broker == partition.Leader;
                var blocks =
                    leads
                    || 2
                        * partition.Members.Count(id =>
                            partition.Snapshot.Observations.GetValueOrDefault(id)?.Disk.IsFull == true
                        )
                        >= partition.Members.Count
                    || (partition.Leader is null && partition.Members.TrueForAll(partition.Snapshot.IsReachable))
                    || (
                        partition.LeaderState is { } led
                        && led.InSync.Count < led.InSyncMin
                        && !led.InSync.Contains(broker)
                    );
                yield return BrokerCauses.DiskFull(
                    broker,
                    observation.Disk,
                    blocks ? Severity.Error : Severity.Warning,
                    leads ? ProduceErrorCauses.Evidence(partition.Rejections, ErrorCode.KafkaStorageError) : []
                );
            }
            else if (
                BrokerCauses.SlowDisk(
                    partition.Snapshot,
                    broker,
                    partition.ReplicaOn(broker) is { IsDiskStalled: true, Trouble: null }
                ) is
                { } slow
            )
            {
                yield return slow;
            }
        }
    }

    private static IEnumerable<Cause> Replicas(PartitionAnalysis partition)
    {
        foreach (var broker in partition.Members)
        {
            var replica = partition.ReplicaOn(broker);
            string[] detail = replica?.Detail is { } words ? [WithPeriod(Capitalize(words))] : [];
            var subject = $"The replica of {partition.Name} on broker {broker}";
            Cause? cause = replica?.Trouble switch
            {
                ReplicaCondition.Failed => new(
                    Severity.Warning,
                    "replicaFailed",
                    $"{subject} has failed or cannot be opened.",
                    detail,
                    "Check the broker's disk and log. The broker retries automatically."
                ),
                ReplicaCondition.Damaged => new(
                    Severity.Warning,
                    "damaged",
                    $"{subject} is corrupt.",
                    detail,
                    "Check that disk. The broker repairs corrupt ranges from other replicas. This command lists the leader's corrupt ranges, and offers to discard those that no replica has.",
                    $"raftlog topic discard-corrupt {ShellArgument(partition.Topic.Name)} --partition {partition.Id.Partition}"
                ),
                ReplicaCondition.Refilling => new(
                    Severity.Info,
                    "refilling",
                    $"{subject} may have lost records. {(partition.Leader is null ? "It needs a leader to check and refill it" : "The leader is refilling it")}.",
                    [],
                    "Do not restart another broker until the replica rejoins the ISR."
                ),
                _ => null,
            };
            if (cause is not null)
                yield return cause with
                {
                    Broker = broker,
                };
        }
    }

    /// <summary>Reports out-of-sync followers that no earlier cause explains.</summary>
    private static IEnumerable<Cause> LaggingFollowers(PartitionAnalysis partition, List<Cause> knownCauses)
    {
        // LeaderReplica is not null: the caller has checked that the leader returned observations.
        var (leading, seconds) = (partition.LeaderReplica!, partition.Snapshot.Duration.TotalSeconds);
        foreach (
            var broker in partition.Members.Where(broker =>
                partition.RoleOf(broker) == MemberRole.Follower && partition.StateOf(broker) == ReplicaCondition.Behind
            )
        )
        {
            if (knownCauses.Exists(cause => cause.Broker == broker && cause.Code != ProblemCodes.Clock))
                continue;
            string[] evidence = partition.ReplicaOn(broker) is { } own
                ?
                [
                    $"The replica lags by {RecordCount(Math.Max(0, leading.Figures.End - own.Figures.End))}. It grows by {BytesPerSecond(own.Growth / seconds)}, and the leader by {BytesPerSecond(leading.Growth / seconds)}.",
                ]
                : [];
            yield return new Cause(
                Severity.Warning,
                "replicaBehind",
                $"The replica of {partition.Name} on broker {broker} is lagging and is not in the ISR.",
                evidence,
                "After a restart, the replica catches up automatically; do not restart another broker until then. If the lag does not shrink, check the broker's disk and network.",
                "raftlog explain slow",
                broker
            );
        }
    }

    /// <summary>
    /// Raises the severity of a slow-disk cause to Error if that disk blocks commits. If no error explains why commits
    /// have stalled, adds a cause for the stall itself.
    /// </summary>
    private static void Stalled(PartitionAnalysis partition, List<Cause> causes)
    {
        // LeaderReplica is not null: the caller has checked that the leader returned observations.
        var figures = partition.LeaderReplica!.Figures;
        var seen =
            $"{partition.Name} has not committed offset {figures.HighWatermark} in {Duration(partition.Snapshot.Duration)}, and its log ends at {figures.End}.";
        for (var i = 0; i < causes.Count; i++)
        {
            if (
                causes[i] is { Code: ProblemCodes.SlowDisk, Broker: { } broker }
                && partition.ReplicaOn(broker) is { IsDiskStalled: true }
            )
                causes[i] = causes[i] with { Severity = Severity.Error, Evidence = [.. causes[i].Evidence, seen] };
        }

        if (causes.Exists(static cause => cause.Severity == Severity.Error))
            return;
        causes.Add(
            new Cause(
                Severity.Error,
                ProblemCodes.Stalled,
                $"{partition.Name} is stalled: its records are not being acknowledged by a majority of its replicas.",
                [seen],
                "Check the disks of the partition's brokers, and the network between them.",
                "raftlog explain slow"
            )
        );
    }
}
