using System.Buffers.Binary;
using RaftLog.Replication.Compaction;

namespace RaftLog.Replication.Tests.Compaction;

public sealed class KeyMapTests
{
    // Test vectors from OpenSSL. The key and the input are the bytes 0, 1, 2 and so on.
    [Theory]
    [InlineData(0, "A3817F04BA25A8E66DF67214C7550293")]
    [InlineData(7, "A1F1EBBED8DBC153C0B84AA61FF08239")]
    [InlineData(8, "3B62A9BA6258F5610F83E264F31497B4")]
    [InlineData(21, "568E495ABE525A218A2214CD3E071D12")]
    public void The_hash_is_SipHash(int length, string expected)
    {
        byte[] counting = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];

        var (low, high) = new SipHash(counting).Of(counting.AsSpan(0, length));

        Assert.Equal(BinaryPrimitives.ReadUInt128LittleEndian(Convert.FromHexString(expected)), new UInt128(high, low));
    }

    [Fact]
    public void No_two_maps_hash_alike() =>
        Assert.NotEqual(SipHash.WithNewSecret().Of("key"u8), SipHash.WithNewSecret().Of("key"u8));

    [Fact]
    public void The_map_stays_within_its_memory_limit_for_any_number_of_keys()
    {
        const int BytesMax = 2 << 20;
        var map = new KeyMap();
        Span<byte> key = stackalloc byte[sizeof(int)];
        map.Reset(Offset.Zero, new Offset(1), BytesMax);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var count = 0;
        for (var pass = 0; pass < 2; pass++)
        {
            map.Reset(Offset.Zero, new Offset(long.MaxValue), BytesMax);
            count = 0;
            do BinaryPrimitives.WriteInt32LittleEndian(key, count);
            while (map.TryAdd(key, new Offset(count++)));
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, BytesMax);
        Assert.Equal(BytesMax, map.Bytes);
        Assert.InRange(count, BytesMax / 23, BytesMax / 22);
    }

    // The first offsets have a bit each, the later ones are looked up by key.
    [Fact]
    public void The_map_agrees_with_a_dictionary()
    {
        var (map, random, start) = (new KeyMap(), new Random(1), new Offset(1000));
        int[] keys = [.. Enumerable.Range(0, 5000).Select(i => (i / 50) + random.Next(30))];
        map.Reset(start, start + keys.Length, 4096);

        for (var i = 0; i < keys.Length; i++)
            Assert.True(map.TryAdd(BitConverter.GetBytes(keys[i]), start + i));
        map.Complete();

        bool[] superseded = [.. keys.Select((key, i) => Array.LastIndexOf(keys, key) > i)];
        Assert.Equal(superseded, keys.Select((key, i) => map.IsSuperseded(BitConverter.GetBytes(key), start + i)));
        for (var i = 0; i < 300; i++)
            Assert.Equal(
                superseded.Skip(i * 5).Take(i).Count(s => s),
                map.CountSuperseded(start + (i * 5), start + (i * 6))
            );
        Assert.True(map.IsSuperseded(BitConverter.GetBytes(keys[0]), start - 1));
        Assert.False(map.IsSuperseded("another"u8, start - 2));
    }

    [Fact]
    public void A_stretch_ends_where_its_offsets_no_longer_fit()
    {
        var map = new KeyMap();
        map.Reset(Offset.Zero, new Offset(1L << 40), 4096);

        Assert.True(map.TryAdd("a"u8, new Offset(uint.MaxValue - 1)));
        Assert.False(map.TryAdd("a"u8, new Offset(uint.MaxValue)));
    }
}
