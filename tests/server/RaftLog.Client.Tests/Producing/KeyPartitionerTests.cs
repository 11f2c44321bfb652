using System.Text;
using RaftLog.Client.Producing;

namespace RaftLog.Client.Tests.Producing;

public class KeyPartitionerTests
{
    /// <summary>
    /// The expected partitions are those of librdkafka 2.0.2: murmur2_random, consistent_random and fnv1a_random.
    /// </summary>
    [Theory]
    [InlineData("a", 100772, 344195, 963672)]
    [InlineData("order-42", 151521, 802517, 990869)]
    [InlineData("123456789", 245591, 769999, 797296)]
    [InlineData("größe", 162320, 593533, 902829)]
    [InlineData("customer/0000000017", 571508, 743107, 7112)]
    [InlineData("", 645856, null, 824651)]
    [InlineData(null, null, null, null)]
    public void A_key_gets_the_partition_that_librdkafka_chooses(string? key, int? murmur2, int? crc32, int? fnv1a)
    {
        var bytes = key is null ? null : Encoding.UTF8.GetBytes(key);

        var partitions = Enum.GetValues<PartitionerKind>()
            .Select(kind => new KeyPartitioner(kind, custom: null).PartitionOf("orders", bytes, 1_000_003));

        Assert.Equal([murmur2, crc32, fnv1a], partitions);
    }
}
