using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Sampling;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Finds the reasons that a partition's reassignment has not completed.</summary>
internal static class ReassignmentCauses
{
    internal static IEnumerable<Cause> Of(PartitionAnalysis partition)
    {
        if (
            !partition.Image.HasTarget
            || partition is not { Leader: { } leader, LeaderReplica: { Led: { } led } leading }
        )
            return [];
        if (led.AwaitedVoters is [_, ..] awaited)
            return [NoQuorum(partition, awaited)];
        var adding = partition
            .Image.Target.Except(partition.Image.State.Voters)
            // Skip reachable witnesses, because a witness has no records to copy.
            .Where(each => !each.IsWitness || !partition.Snapshot.IsReachable(each.Node.Value))
            .Select(static each => each.Node.Value)
            .ToList();
        return adding.Count > 0
            ? adding.Select(broker => OfAddingReplica(partition, broker, (leader, leading, led)))
            : [OfLastStep(partition, leader)];
    }

    private static Cause OfLastStep(PartitionAnalysis partition, int leader)
    {
        var inMaintenance = partition.Snapshot.Image.BrokerInMaintenance().Value;
        return leader != inMaintenance && partition.Image.Target.Copies().Brokers().SequenceEqual([inMaintenance])
            ? Blocked(
                partition,
                $"The reassignment of {partition.Name} waits for broker {inMaintenance}, which accepts no leadership in maintenance mode.",
                [],
                $"End the maintenance mode of broker {inMaintenance}",
                inMaintenance
            )
            : new Cause(
                Severity.Info,
                "moving",
                $"{partition.Name} has nothing left to copy, and is changing its voters.",
                [],
                "Wait a moment."
            );
    }

    private static Cause NoQuorum(PartitionAnalysis partition, IReadOnlyList<int> awaited) =>
        Blocked(
            partition,
            $"The reassignment of {partition.Name} waits for {Brokers(awaited)}: its next step would leave the partition without a quorum.",
            [
                .. awaited.Select(broker =>
                    $"Broker {broker} {(partition.Snapshot.IsReachable(broker) ? "is not in sync, or may have lost acknowledged records" : "is unreachable")}."
                ),
            ],
            $"Bring {Brokers(awaited)} back in sync",
            awaited is [var only] ? only : null
        );

    private static Cause Blocked(
        PartitionAnalysis partition,
        string message,
        IReadOnlyList<string> evidence,
        string remedy,
        int? broker
    )
    {
        var canCancel = partition.Image.CanCancelReassignment;
        return new Cause(
            Severity.Warning,
            "moveBlocked",
            message,
            evidence,
            $"{remedy}, and the reassignment continues.{(canCancel ? " Or cancel it." : "")}",
            canCancel ? $"raftlog cluster reassignments cancel {ShellArgument(partition.Topic.Name)}" : null,
            broker
        );
    }

    private static Cause OfAddingReplica(
        PartitionAnalysis partition,
        int broker,
        (int Broker, ReplicaObservation Replica, LeaderObservation Led) leader
    )
    {
        var subject = $"The reassignment of {partition.Name} to broker {broker}";
        var state = partition.StateOf(broker);
        if (
            state
            is ReplicaCondition.Offline
                or ReplicaCondition.DiskFull
                or ReplicaCondition.Failed
                or ReplicaCondition.Damaged
        )
        {
            return Blocked(
                partition,
                $"{subject} is blocked, because {(state == ReplicaCondition.Offline ? "that broker is unreachable" : "that broker's disk is full or its replica is failed or corrupt")}.",
                [],
                "Fix the broker",
                broker
            );
        }

        if (
            partition.Snapshot.Observations.GetValueOrDefault(broker)?.Disk is { } disk
            && DiskEvidence.Of(disk).RoomBytes == 0
        )
            return Blocked(
                partition,
                $"{subject} is paused, because that broker's disk is low on space.",
                [],
                "Free disk space on the broker",
                broker
            );
        return OfCatchUp(partition, broker, leader, subject);
    }

    private static Cause OfCatchUp(
        PartitionAnalysis partition,
        int broker,
        (int Broker, ReplicaObservation Replica, LeaderObservation Led) leader,
        string subject
    )
    {
        var (snapshot, own) = (partition.Snapshot, partition.ReplicaOn(broker));
        var (has, whole) = (own?.Figures.Bytes ?? 0, leader.Replica.Figures.Bytes);
        var lag = Math.Max(0, leader.Replica.Figures.End - (own?.Figures.End ?? 0));
        var written = leader.Replica.Growth / snapshot.Duration.TotalSeconds;
        var progress = $"The new replica has {Bytes(has)} of {Bytes(whole)}, and lags by {RecordCount(lag)}.";
        if (lag == 0)
            return new Cause(
                Severity.Info,
                "moving",
                $"{subject} has copied all records.",
                [],
                "Wait a moment.",
                Broker: broker
            );
        if (leader.Led.HeldBackMoves is not { } throttledCount)
        {
            var copied = (own?.Growth ?? 0) / snapshot.Duration.TotalSeconds;
            return new Cause(
                copied > written ? Severity.Info : Severity.Warning,
                "moving",
                copied > written
                    ? $"{subject} is in progress."
                    : $"{subject} is not catching up, although it is not throttled.",
                [progress, DescribeCatchUp(whole - has, copied, written)],
                copied > written
                    ? "Wait. Only disk and network throughput limit the rate."
                    : $"If the reassignment has just started, retry shortly. Otherwise check the disk and the log of broker {broker}.",
                "raftlog cluster reassignments list",
                broker
            );
        }

        var rate = snapshot.Observations[leader.Broker].CatchUpRate;
        var limit =
            $"{BrokerConfigs.LeaderReplicationThrottledRate} lets broker {leader.Broker} send {BytesPerSecond(rate)} to new replicas";
        return new Cause(
            Severity.Warning,
            "moveThrottled",
            $"{subject} is throttled.",
            [
                progress,
                throttledCount == 1 ? $"{limit}." : $"{limit}, which {throttledCount} reassignments share.",
                DescribeCatchUp(whole - has, Math.Max(1.0, (double)rate / throttledCount), written),
            ],
            "Raise the throttle, but leave enough disk and network capacity for clients.",
            $"raftlog cluster reassignments throttle {Math.Max(100, Math.Min(rate, 1L << 40) * 2 >> 20)}MiB",
            broker
        );
    }

    private static string DescribeCatchUp(long rest, double rate, double written) =>
        rate > written
            ? $"At {BytesPerSecond(rate)} the rest takes {EstimatedTime(Math.Max(0, rest), rate - written)}."
            : $"The new replica receives {BytesPerSecond(rate)}, and producers write {BytesPerSecond(written)}: at these rates the reassignment never completes.";
}
