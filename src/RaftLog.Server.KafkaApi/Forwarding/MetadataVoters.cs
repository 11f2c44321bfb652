using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>Logic shared by AddRaftVoter and RemoveRaftVoter.</summary>
internal sealed class MetadataVoters(IClusterMetadata cluster, IMetadataQuorum quorum, TimeProvider time)
{
    /// <summary>
    /// The polling interval during a voter change. The change takes only seconds, and raises no event.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    internal Decision<MetadataResult> Add(MetadataMachine machine, NodeId node, Guid directoryId)
    {
        var voters = TargetVoters(machine.Image);
        if (voters.Contains(node.Value))
            return Reject(
                ErrorCode.DuplicateVoter,
                $"The voter id for broker {node} is already part of the set of voters [{string.Join(", ", voters)}]."
            );
        if (machine.Image.TryGetBroker(node, out var broker) && broker.NodeUuid != directoryId)
        {
            return Reject(
                ErrorCode.InvalidVoterKey,
                $"Broker {node} has the directory id {broker.NodeUuid.ToKafkaString()}, not {directoryId.ToKafkaString()}."
            );
        }

        return machine.DecideSetMetadataVoters(voters.Add(node.Value));
    }

    /// <summary>Decides to remove a broker from the voters.</summary>
    /// <param name="node">The voter's broker.</param>
    /// <param name="directoryId">The voter's data directory.</param>
    /// <param name="members">
    /// The leader's view of the members. It shows a dead broker several seconds before that broker is fenced.
    /// </param>
    internal Decision<MetadataResult> Remove(
        MetadataMachine machine,
        NodeId node,
        Guid directoryId,
        IReadOnlyList<PeerProgress> members
    )
    {
        var voters = TargetVoters(machine.Image);
        var isVoter =
            voters.Contains(node.Value) && (DirectoryOf(machine.Image, node) is not { } known || known == directoryId);
        if (!isVoter)
        {
            return Reject(
                ErrorCode.VoterNotFound,
                $"Cannot remove voter {node} with directory id {directoryId.ToKafkaString()} because it is not in the set of voters."
            );
        }

        if (voters.Count == 1)
            return Reject(ErrorCode.InvalidRequest, $"Cannot remove voter {node} because it is the only voter.");

        // The controller never carries out a voter change that would lose the quorum. Reject such a change here, so
        // that the operator learns the reason.
        var current = quorum.Status.Configuration;
        var change = new RaftConfigurationChange { Remove = [node] };
        if (change.TargetFrom(current) is { } target && !change.KeepsQuorum(current, IsLive))
        {
            var down = string.Join(
                ", ",
                target.Voters.Where(voter => !IsLive(voter)).Select(static voter => voter.Node)
            );
            return Reject(
                ErrorCode.InvalidRequest,
                $"Cannot remove voter {node} because the remaining voters would have no majority. Start or remove these voters first: {down}."
            );
        }

        return machine.DecideSetMetadataVoters(voters.Remove(node.Value));

        bool IsLive(Member voter) =>
            machine.Image.IsReplicaLive(new ReplicaIdentity(voter.Node, voter.ReplicaUuid))
            && !members.Any(m => m.Member == voter && m.IsUnreachable);
    }

    /// <summary>Returns an error message if the request names a different cluster, otherwise null.</summary>
    internal string? CheckCluster(string? clusterId) =>
        clusterId is null || clusterId == cluster.ClusterId
            ? null
            : $"The request is for cluster {clusterId}; this is {cluster.ClusterId}.";

    /// <summary>True when the current Raft configuration includes this voter.</summary>
    internal bool IsCurrentVoter(NodeId node, Guid directoryId) =>
        quorum.Status.Configuration.Voters.Contains(new Member(node, directoryId));

    /// <summary>True if the change is decided, either now or by an earlier attempt whose response was lost.</summary>
    /// <param name="result">The decision's result.</param>
    /// <param name="wasVoter">The result of <see cref="IsCurrentVoter"/> before the decision.</param>
    internal static bool IsDecided(MetadataResult result, bool wasVoter) =>
        result.Succeeded || result.Error == (wasVoter ? ErrorCode.VoterNotFound : ErrorCode.DuplicateVoter);

    /// <summary>Waits until the Raft configuration reflects the voter's addition or removal.</summary>
    /// <exception cref="TimeoutException">The timeout expired; the change may still complete.</exception>
    internal async Task WaitUntilAsync(NodeId node, bool votes, TimeSpan timeout)
    {
        var started = time.GetTimestamp();
        while (IsVoter(quorum.Status.Configuration, node) != votes)
        {
            if (time.GetElapsedTime(started) >= timeout)
                throw new TimeoutException();
            await Task.Delay(PollInterval, time);
        }
    }

    /// <summary>True if the broker is a voter, including an outgoing voter.</summary>
    internal static bool IsVoter(RaftConfiguration configuration, NodeId node) =>
        configuration.Voters.Union(configuration.OutgoingVoters).Any(member => member.Node == node);

    private static Decision<MetadataResult> Reject(ErrorCode error, string message) => new([], new(error, message));

    /// <summary>Returns the desired voters, or the current voters if none have been set.</summary>
    private ImmutableSortedSet<int> TargetVoters(MetadataImage image) =>
        image.MetadataVoters.IsEmpty
            ? [.. quorum.Status.Configuration.Voters.Select(static voter => voter.Node.Value)]
            : image.MetadataVoters;

    private Guid? DirectoryOf(MetadataImage image, NodeId node)
    {
        foreach (var voter in quorum.Status.Configuration.Voters)
        {
            if (voter.Node == node)
                return voter.ReplicaUuid;
        }

        return image.TryGetBroker(node, out var broker) ? broker.NodeUuid : null;
    }
}
