using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Admin;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Cluster.Health;

/// <summary>
/// Checks whether this broker's partitions and the cluster metadata would stay available if one more broker stopped,
/// based on local knowledge. <see cref="RestartPermission"/> adds the checks that need the other brokers.
/// </summary>
/// <remarks>
/// Conditions that waiting cannot improve do not block a restart. For example, a single-replica partition is always
/// offline while its broker restarts. Each partition only has to be as healthy as its assignment allows.
/// </remarks>
internal sealed class RestartCheck(BrokerNode node, ClusterMember member)
{
    private readonly ReplicaHealthSnapshot _replicaHealth = new(node, member);
    private readonly MetadataImage _image = member.Metadata.Image;

    /// <summary>
    /// True if the healthy voters could lose any one member and still elect a leader and satisfy
    /// <c>min.insync.replicas</c>, or if waiting would add no more healthy voters.
    /// </summary>
    /// <param name="configuration">The voters, a witness included.</param>
    /// <param name="healthy">The voters that are alive, in sync and not suspect.</param>
    /// <param name="votersMax">
    /// The number of voters that will eventually be healthy. Includes learners, which vote once they catch up.
    /// </param>
    /// <param name="copiesMax">The number of those voters that store records.</param>
    /// <param name="inSyncMin">The minimum ISR size for acks=all.</param>
    internal static bool ToleratesRestart(
        RaftConfiguration configuration,
        IReadOnlyCollection<Member> healthy,
        int votersMax,
        int copiesMax,
        int inSyncMin
    )
    {
        var keepsQuorum = healthy.Count >= votersMax || (healthy.Count > 0 && healthy.All(ElectsWithout));
        return keepsQuorum && healthy.Count(static voter => !voter.IsWitness) >= Math.Min(copiesMax, inSyncMin + 1);

        bool ElectsWithout(Member stopped) =>
            ElectionQuorum.Evaluate(configuration, voter =>
                voter != stopped && healthy.Contains(voter) ? VoterState.Clean : VoterState.Unavailable
            ) == QuorumResult.Complete;
    }

    /// <summary>Returns the reasons not to restart the next broker; empty if it is safe.</summary>
    internal IReadOnlyList<string> Reasons()
    {
        if (!member.IsUnfenced || !member.IsCaughtUp)
            return ["this broker is not registered yet, or not up to date"];
        var leaderless = _replicaHealth.Leaderless();
        string[] unopened = [.. member.Unopened.Select(static each => $"{each.Name}")];
        return
        [
            .. PeerCertificate(),
            .. leaderless.Count > 0
                ? [$"without a leader: {ReplicaHealthSnapshot.FormatNames(leaderless)}"]
                : Array.Empty<string>(),
            .. unopened.Length > 0
                ? [$"cannot be opened here: {ReplicaHealthSnapshot.FormatNames(unopened)}"]
                : Array.Empty<string>(),
            .. UnusableDisks(),
            .. Metadata(),
            .. node
                .Host.Partitions.UserTopicsFirst(static each => each.Name)
                .Select(ExplainCopy)
                .Concat(node.Host.Witnesses.Partitions.Select(ExplainWitness).Order(StringComparer.Ordinal))
                .OfType<string>()
                .Distinct(),
        ];
    }

    /// <summary>Open inter-broker connections outlast the certificate, but a broker cannot start with it.</summary>
    private IEnumerable<string> PeerCertificate() =>
        node.ExpiredCertificates.Contains(PeerTls.Section)
            ? [$"the certificate in {PeerTls.Section} has expired, so this broker could not start again"]
            : [];

    /// <summary>The idle replicas on a hung or full disk stay in the ISR, but could not acknowledge records.</summary>
    private IEnumerable<string> UnusableDisks()
    {
        foreach (var peer in node.Host.Peers.Alive)
        {
            if (node.Host.Disk.StateOf(peer) != DiskState.Healthy)
                yield return $"the disk of broker {peer} is slow or hung";
            if (node.Host.ClusterSpace.IsFull(peer))
                yield return $"the disk of broker {peer} is full";
        }
    }

    private IEnumerable<string> Metadata()
    {
        var status = member.Metadata.Status;
        if (RestartLease.FindConflict(_image, member.Metadata.SelfId) is { } conflict)
            yield return conflict;
        if (status.Leader.IsNone)
            yield return "the metadata quorum has no leader";
        if (status.ChangesVoters)
            yield return "the metadata voters are being changed";
        var voters = status.Configuration.Voters;
        var healthy = voters
            .Where(voter => IsAvailable(voter) && !(status.IsSuspect && voter.Node == member.Metadata.SelfId))
            .ToList();
        if (
            !ToleratesRestart(
                new RaftConfiguration { Voters = voters },
                healthy,
                voters.Count,
                voters.Count,
                inSyncMin: 1
            )
        )
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"the metadata quorum: {healthy.Count} of {voters.Count} voters are available"
            );
        if (AwaitedVoters(voters) is { IsEmpty: false } awaited)
            yield return $"brokers awaiting promotion to metadata voter: {string.Join(", ", awaited)}";
    }

    /// <summary>
    /// Returns the brokers that should be metadata voters but are not yet. A growing cluster depends on its first
    /// broker until the others vote, and a wiped seed must regain its vote.
    /// </summary>
    private ImmutableSortedSet<int> AwaitedVoters(IEnumerable<Member> voters)
    {
        var due = MetadataMachine.FindAutoJoinVoters(
            _image,
            [.. node.Options.Cluster.Seeds.Select(static seed => seed.Id)]
        );
        return due.Union(_image.MetadataVoters.Intersect(_image.Brokers.Keys))
            .Except(voters.Select(static voter => voter.Node.Value));
    }

    /// <summary>
    /// Returns the reason that a partition blocks a restart, or null. Leaderless partitions are reported separately.
    /// </summary>
    private string? ExplainCopy(Partition partition)
    {
        if (
            _replicaHealth.LeaderOf(partition, partition.Status).IsNone
            || !_image.TryGetPartition(partition.Id, out var known)
        )
            return null;

        // If this broker is the leader, its report is more current than the metadata.
        return partition.Report is { } report
            ? Explain(
                partition.Name,
                known,
                report.Voters,
                report.InSync,
                partition.InSyncReplicasMin,
                partition.HasUnhealthyWitness
            )
            : Explain(partition.Name, known, partition.InSyncReplicasMin, isWitnessUnhealthy: false);
    }

    /// <summary>
    /// Checks a partition for which this broker is the witness. While one full replica is down, the witness is as
    /// essential as the other replica.
    /// </summary>
    private string? ExplainWitness(RaftGroupId group) =>
        _image.TryGetTopic(group.TopicId, out var topic) && _image.TryGetPartition(group, out var partition)
            ? Explain(
                new TopicPartition(topic.Name, partition.Index),
                partition,
                inSyncMin: 1,
                node.Host.Witnesses.IsSuspect(group)
            )
            : null;

    private string? Explain(TopicPartition name, PartitionImage partition, int inSyncMin, bool isWitnessUnhealthy) =>
        partition.State is { IsReported: true } state
            ? Explain(
                name,
                partition,
                [.. state.Voters.Select(static voter => new Member(voter.Node, voter.NodeUuid))],
                state.InSync,
                inSyncMin,
                isWitnessUnhealthy
            )
            : $"{name}: its leader has not reported yet";

    private string? Explain(
        TopicPartition name,
        PartitionImage partition,
        ImmutableArray<Member> voters,
        ImmutableArray<NodeId> inSync,
        int inSyncMin,
        bool isWitnessUnhealthy
    )
    {
        var wanted = partition.Wanted;
        var votersMax = Math.Max(voters.Length, wanted.Length);
        var copiesMax = Math.Max(voters.Count(static voter => !voter.IsWitness), wanted.CopyCount());
        var healthy = voters
            .Where(voter => IsAvailable(voter) && (voter.IsWitness ? !isWitnessUnhealthy : inSync.Contains(voter.Node)))
            .ToList();
        if (ToleratesRestart(new RaftConfiguration { Voters = voters }, healthy, votersMax, copiesMax, inSyncMin))
            return null;
        var witnesses = healthy.Count(static voter => voter.IsWitness);
        var state =
            !voters.Any(static voter => voter.IsWitness) ? "not added yet"
            : isWitnessUnhealthy && voters.Any(voter => voter.IsWitness && IsAvailable(voter)) ? "not in sync"
            : "offline";
        var witness = witnesses < votersMax - copiesMax ? $", and its witness is {state}" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{name}: {healthy.Count - witnesses} of {copiesMax} replicas are in sync{witness}"
        );
    }

    /// <summary>True if the voter is registered, unfenced and reachable from this broker.</summary>
    private bool IsAvailable(Member voter) =>
        _image.IsReplicaLive(new ReplicaIdentity(voter.Node, voter.ReplicaUuid))
        && member.Metadata.IsReachable(voter.Node);
}
