using System.Security.Cryptography;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Server.Cluster;

/// <summary>A broker's randomness. A simulation derives from it, as from <see cref="TimeProvider"/>.</summary>
internal class RandomSource : IRandom
{
    internal static RandomSource System { get; } = new();

    /// <summary>Fast, but not for values that must be unguessable.</summary>
    public virtual int Next(int exclusiveMax) => Random.Shared.Next(exclusiveMax);

    /// <summary>Returns 64 unguessable bits.</summary>
    internal long NextInt64()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        Fill(bytes);
        return BitConverter.ToInt64(bytes);
    }

    /// <summary>Returns a UUID of version 4.</summary>
    internal Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Fill(bytes);
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | 0x40), (byte)((bytes[8] & 0x3F) | 0x80));
        return new Guid(bytes, bigEndian: true);
    }

    /// <inheritdoc cref="KafkaUuid.NewTypeable(Func{Guid})"/>
    internal Guid NewTypeableUuid() => KafkaUuid.NewTypeable(NewGuid);

    internal Guid NewTopicId() => NewGuid() is var id && TopicNames.IsUsableId(id) ? id : NewTopicId();

    protected virtual void Fill(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);
}
