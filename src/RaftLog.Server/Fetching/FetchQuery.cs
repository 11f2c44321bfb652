using System.Runtime.InteropServices;

namespace RaftLog.Server.Fetching;

/// <summary>What a fetch asks of one partition. Topics go by id from v13 on, by name before; the other one is empty.</summary>
internal readonly record struct FetchQuery(
    string TopicName, Guid TopicId, int Partition, int CurrentLeaderEpoch, long FetchOffset, int LastFetchedEpoch, int BytesMax)
{
    /// <summary>What identifies the partition within a request or a session.</summary>
    internal FetchKey Key => new(TopicName, TopicId, Partition);
}

/// <summary>A partition as requests name it.</summary>
internal readonly record struct FetchKey(string TopicName, Guid TopicId, int Partition)
{
    /// <summary>Hashes the id as a string, which has a random seed. A client can choose ids for which <see cref="Guid.GetHashCode"/> collides.</summary>
    public override int GetHashCode() =>
        HashCode.Combine(TopicName, string.GetHashCode(MemoryMarshal.Cast<Guid, char>((ReadOnlySpan<Guid>)[TopicId]), StringComparison.Ordinal), Partition);
}
