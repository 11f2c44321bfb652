using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Client.Producing;
using RaftLog.Records;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>A row of the outbox, as the relay reads it.</summary>
internal sealed record OutboxRecord
{
    private const byte HeadersVersion = 1;

    internal required long Sequence { get; init; }

    internal required Guid Id { get; init; }

    internal required string Topic { get; init; }

    /// <summary>Equal for the records that must keep their order. Always positive.</summary>
    internal required long KeyHash { get; init; }

    /// <summary>The bytes of the key, the value and the headers.</summary>
    internal required int Size { get; init; }

    internal required byte[]? Key { get; init; }

    internal required byte[]? Value { get; init; }

    internal required byte[]? Headers { get; init; }

    internal required int? Partition { get; init; }

    internal required int Partitioner { get; init; }

    internal required long? TimestampMs { get; init; }

    /// <summary>The reason for the record's last rejection, if any.</summary>
    internal required string? Error { get; init; }

    /// <summary>True if the table has a held record.</summary>
    internal required bool IsAnyKeyHeld { get; init; }

    /// <summary>A record without a key is ordered with no other. A collision only couples two keys.</summary>
    internal static long HashOf(string topic, byte[]? key, Guid id)
    {
        var hash = SHA256.HashData([.. Encoding.UTF8.GetBytes(topic), 0, .. key ?? id.ToByteArray()]);
        return (BinaryPrimitives.ReadInt64LittleEndian(hash) & long.MaxValue) | 1;
    }

    /// <summary>Writes a version byte, and then each header's name, value length (-1 for null) and value.</summary>
    internal static byte[] Encode(IEnumerable<RecordHeader> headers)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(HeadersVersion);
        foreach (var header in headers)
        {
            writer.Write(header.Key);
            writer.Write(header.Value?.Length ?? -1);
            writer.Write(header.Value ?? []);
        }

        return bytes.ToArray();
    }

    /// <exception cref="InvalidDataException">A later release wrote the row, or it was edited.</exception>
    internal RecordOptions ToOptions()
    {
        if (Headers is not [HeadersVersion, ..])
            throw new InvalidDataException("The record's headers have an unknown format.");
        using var reader = new BinaryReader(new MemoryStream(Headers, 1, Headers.Length - 1));
        List<RecordHeader> headers = [];
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            headers.Add(
                new(reader.ReadString(), reader.ReadInt32() is >= 0 and var length ? reader.ReadBytes(length) : null)
            );
        headers.Add(RecordHeaders.Text(OutboxOptions.IdHeader, Id.ToString()));
        return new RecordOptions
        {
            Headers = headers,
            Partition = Partition,
            Timestamp = TimestampMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null,
            Partitioner = new KeyPartitioner((PartitionerKind)Partitioner, custom: null),
        };
    }
}
