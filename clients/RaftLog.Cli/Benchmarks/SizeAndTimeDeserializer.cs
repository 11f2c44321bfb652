using System.Buffers.Binary;

namespace RaftLog.Cli.Benchmarks;

/// <summary>
/// Extracts only the size of a key or value and the timestamp written by <see cref="BenchWorkload"/>, without copying.
/// </summary>
internal sealed class SizeAndTimeDeserializer : IDeserializer<(int Bytes, long Due)>
{
    internal static Reader<(int Bytes, long Due), (int Bytes, long Due)> CreateReader(
        Invocation run,
        RaftLogClient client,
        string topic
    ) =>
        client.CreateReader(
            topic,
            run.ClientSettings.Apply(
                new ReaderOptions<(int Bytes, long Due), (int Bytes, long Due)>
                {
                    KeyDeserializer = new SizeAndTimeDeserializer(),
                    ValueDeserializer = new SizeAndTimeDeserializer(),
                }
            )
        );

    public (int Bytes, long Due) Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
        (data.Length, BinaryPrimitives.TryReadInt64BigEndian(data, out var due) ? due : 0);
}
