using RaftLog.Primitives;

namespace RaftLog.Replication;

/// <summary>Names the replica directories within a data directory.</summary>
internal static class ReplicaFolders
{
    private const string WitnessSuffix = ".witness";

    /// <summary>
    /// Returns a replica's directory name. The topic id makes the name unique. The topic name is for readability, and
    /// is truncated to fit the 255-byte file name limit.
    /// </summary>
    internal static string Of(TopicPartition name, RaftGroupId id)
    {
        const int TopicCharactersMax = 200;
        var topic = name.Topic.Length <= TopicCharactersMax ? name.Topic : name.Topic[..TopicCharactersMax];
        return $"{topic}-{name.Partition}.{id.TopicId.ToKafkaString()}";
    }

    /// <summary>Returns a witness's directory name, which never collides with a full replica's.</summary>
    internal static string OfWitness(TopicPartition name, RaftGroupId id) => Of(name, id) + WitnessSuffix;

    /// <summary>Returns the display name (topic and partition) of the replica in a directory.</summary>
    internal static string NameOf(string directory)
    {
        if (directory.EndsWith(WitnessSuffix, StringComparison.Ordinal))
            return $"{NameOf(directory[..^WitnessSuffix.Length])} (witness)";
        var dot = directory.LastIndexOf('.');
        return dot > 0 ? directory[..dot] : directory;
    }
}
