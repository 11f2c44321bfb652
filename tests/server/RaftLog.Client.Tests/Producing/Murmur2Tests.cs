using System.Text;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Producing;

public class Murmur2Tests
{
    /// <summary>The values are those that Kafka's <c>Utils.murmur2</c> returns.</summary>
    [Theory]
    [InlineData("21", -973932308)]
    [InlineData("foobar", -790332482)]
    [InlineData("a-little-bit-long-string", -985981536)]
    [InlineData("a-little-bit-longer-string", -1486304829)]
    [InlineData("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58897971)]
    [InlineData("abc", 479470107)]
    public void Hashes_equal_those_of_Kafkas_Java_client(string key, int hash) =>
        Assert.Equal(hash, (int)Murmur2.Hash(Encoding.UTF8.GetBytes(key)));

    /// <summary>
    /// Kafka 4.3.1's <c>Utils.toPositive(Utils.murmur2(key)) % 7</c> gives the same number, folded in the same way.
    /// </summary>
    [Fact]
    public void A_thousand_keys_go_to_the_partitions_that_Kafkas_Java_client_chooses()
    {
        const long Folded = 4173543570535162907;

        var folded = Enumerable
            .Range(0, 1000)
            .Select(static i => Encoding.UTF8.GetBytes($"key-{i}-{new string('x', i % 13)}"))
            .Aggregate(17L, static (sum, key) => unchecked((sum * 31) + Murmur2.PartitionOf(key, 7)));

        Assert.Equal(Folded, folded);
    }
}
