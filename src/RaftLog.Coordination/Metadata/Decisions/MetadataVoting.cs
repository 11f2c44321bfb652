using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Manages the voter set of the metadata group, and the replication factor of internal topics, which depends on the
/// number of voters.
/// </summary>
/// <remarks>
/// Removing a voter sets a dynamic config that disables auto-join for that broker; adding the voter manually deletes
/// the config. A config is used because operators can see it. A config also needs no new record type, which an
/// adjacent release could not read.
/// </remarks>
internal sealed class MetadataVoting(MetadataImage image, ConfigLookup lookup)
{
    public Decision<MetadataResult> Set(ImmutableSortedSet<int> voters)
    {
        if (voters.IsEmpty)
            return Reject(ErrorCode.InvalidRequest, "The metadata quorum needs at least one voter.");
        foreach (var voter in voters)
        {
            if (!image.Brokers.ContainsKey(voter) && !image.MetadataVoters.Contains(voter))
                return ClusterDecisions.NotRegistered(new NodeId(voter));
        }

        if (voters.SetEquals(image.MetadataVoters))
            return new([], MetadataResult.Done);
        return new(
            [
                new MetadataVotersRecord(voters),
                .. AutoJoinConfigRecords(voters),
                .. RaiseInternalReplicationFactors(voters),
            ],
            MetadataResult.Done
        );
    }

    /// <summary>Returns the seed brokers that should auto-join the voter set now; may be empty.</summary>
    /// <remarks>
    /// Two voters are less available than one, because both must be up. So the voter count is kept odd while more seeds
    /// are expected.
    /// </remarks>
    public static ImmutableSortedSet<int> FindAutoJoinVoters(MetadataImage image, ImmutableSortedSet<int> seeds)
    {
        if (image.MetadataVoters.IsEmpty)
            return [];
        var wanted = seeds
            .Except(image.MetadataVoters)
            .Where(seed => IsAutoJoinEnabled(image, seed))
            .ToImmutableSortedSet();
        var present = wanted
            .Where(seed => image.Brokers.TryGetValue(seed, out var broker) && !broker.IsFenced)
            .ToImmutableSortedSet();
        var isEven = (image.MetadataVoters.Count + present.Count) % 2 == 0;
        return isEven && present.Count < wanted.Count && !present.IsEmpty ? present.Remove(present.Max) : present;
    }

    /// <summary>
    /// Restores a removed voter's config, which unregistering deletes, if the quorum is complete without that broker.
    /// Otherwise a removed seed that is started by mistake would make the voter count even.
    /// </summary>
    public static ImmutableArray<MetadataRecord> KeepAutoJoinDisabled(MetadataImage image, NodeId node) =>
        image.FindBrokerConfig(node, BrokerConfigs.ControllerQuorumAutoJoinEnable) == "false"
        && image.MetadataVoters.Count >= 3
        && image.MetadataVoters.Count % 2 == 1
            ? [Join(node.Value, "false")]
            : [];

    private static bool IsAutoJoinEnabled(MetadataImage image, int node)
    {
        var value = image.FindBrokerConfig(new NodeId(node), BrokerConfigs.ControllerQuorumAutoJoinEnable)
            ?? image.DefaultBrokerConfigs.GetValueOrDefault(BrokerConfigs.ControllerQuorumAutoJoinEnable);
        return !"false".Equals(value?.Trim(), StringComparison.OrdinalIgnoreCase);
    }

    private IEnumerable<MetadataRecord> AutoJoinConfigRecords(ImmutableSortedSet<int> voters)
    {
        foreach (var removed in image.MetadataVoters.Except(voters))
        {
            if (image.Brokers.ContainsKey(removed))
                yield return Join(removed, "false");
        }

        foreach (var added in voters.Except(image.MetadataVoters))
        {
            if (image.FindBrokerConfig(new NodeId(added), BrokerConfigs.ControllerQuorumAutoJoinEnable) is not null)
                yield return Join(added, null);
        }
    }

    private static SetBrokerConfigsRecord Join(int node, string? value) =>
        new(new NodeId(node), [new ConfigChange(BrokerConfigs.ControllerQuorumAutoJoinEnable, value)]);

    /// <summary>
    /// Adds replicas to internal topics when voters are added. These topics have one replica per voter, up to the
    /// configured replication factor. A partition with a different replica count was changed by an operator, and is
    /// skipped. A voter without replicas does not count: it was drained, and the new voter is its successor.
    /// </summary>
    private ImmutableArray<MetadataRecord> RaiseInternalReplicationFactors(ImmutableSortedSet<int> voters)
    {
        if (image.MetadataVoters.IsEmpty)
            return [];
        var inUse = image
            .TopicsById.Values.SelectMany(static topic => topic.Partitions)
            .SelectMany(static partition => partition.Wanted.Copies().Brokers());
        var staying = voters.Except(image.MetadataVoters.Except(inUse)).Count;
        var settings = lookup.BrokerSettings(image);
        var reassignment = new Reassignment(image);
        foreach (var topic in image.TopicsByName.Values.Where(static topic => topic.IsInternal))
        {
            var wanted = TopicCreation.InternalReplicationFactor(topic.Name, settings);
            reassignment.RaiseReplicationFactor(
                topic,
                Math.Min(wanted, image.MetadataVoters.Count),
                Math.Min(wanted, Math.Min(staying, image.Brokers.Count))
            );
        }

        return reassignment.Records();
    }

    private static Decision<MetadataResult> Reject(ErrorCode error, string message) => new([], new(error, message));
}
