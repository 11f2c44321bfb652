using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Bootstrap;

/// <summary>A broker's response to DescribeSeed, used to discover or bootstrap a cluster.</summary>
/// <param name="Node">The broker id.</param>
/// <param name="NodeUuid">The identity of its data directory.</param>
/// <param name="Formation">The broker's persisted formation, complete or not; null for an empty broker.</param>
internal sealed record SeedDescription(NodeId Node, Guid NodeUuid, Formation? Formation)
{
    private const int VotersMax = 1024;

    /// <summary>
    /// Encodes the description. Wire format: node int32 · uuid 16 bytes · known int8 (-1 for none, then nothing
    /// follows) · cluster id string · complete int8 · voters: count, then node int32 and uuid each. Big-endian, strings
    /// and counts in Kafka's compact form.
    /// </summary>
    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(256);
        var writer = new KafkaWriter(output);
        writer.WriteInt32(Node.Value);
        writer.WriteUuid(NodeUuid);
        writer.WritePresence(Formation is not null);
        if (Formation is not null)
        {
            writer.WriteString(Formation.ClusterId, flexible: true);
            writer.WriteBoolean(Formation.IsComplete);
            writer.WriteCount(Formation.Voters.Length, flexible: true);
            foreach (var voter in Formation.Voters)
            {
                writer.WriteInt32(voter.Node.Value);
                writer.WriteUuid(voter.NodeUuid);
            }
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    /// <exception cref="MalformedMessageException">The input is malformed.</exception>
    internal static SeedDescription Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var node = new NodeId(reader.ReadInt32());
        var uuid = reader.ReadUuid();
        if (!reader.ReadPresence())
            return new SeedDescription(node, uuid, Formation: null);
        var clusterId = reader.ReadString(flexible: true);
        var isComplete = reader.ReadBoolean();
        var count = (int)reader.ReadUnsignedVarint() - 1;
        if (count is < 1 or > VotersMax || clusterId.Length == 0)
            throw new MalformedMessageException(
                $"Invalid seed description: the cluster id is empty, or the voter count {count} is not between 1 and {VotersMax}."
            );
        var voters = ImmutableArray.CreateBuilder<FormationVoter>(count);
        for (var i = 0; i < count; i++)
            voters.Add(new FormationVoter(new NodeId(reader.ReadInt32()), reader.ReadUuid()));
        return new SeedDescription(node, uuid, new Formation(clusterId, voters.MoveToImmutable(), isComplete));
    }
}
