using CsCheck;

namespace RaftLog.Primitives.Tests;

public class PayloadPoolTests
{
    [Fact]
    public void Rented_payload_has_the_length_asked_for_at_every_size()
    {
        var pool = new PayloadPool();
        Gen.Int[0, 4 << 20]
            .ForAll(length =>
            {
                var payload = pool.Rent(length);
                var isRight =
                    payload.Length == length && payload.Span.Length == length && payload.CapacityBytes >= length;
                payload.Release();
                return isRight;
            });
    }

    [Fact]
    public void Returned_memory_is_handed_out_again()
    {
        var pool = new PayloadPool();
        pool.Rent(16 * 1024 + 61).Release();
        var taken = pool.AllocatedBytes;

        for (var i = 0; i < 1000; i++)
            pool.Rent(i * 17).Release();

        Assert.Equal(taken, pool.AllocatedBytes);
        Assert.Equal(taken, pool.RetainedBytes);
    }

    [Fact]
    public void A_large_buffer_is_reused_even_if_small_buffers_have_filled_the_pool()
    {
        var pool = new PayloadPool(retainedBytesMax: 8 << 20);
        Enumerable.Range(0, 20).Select(_ => pool.Rent(1 << 20)).ToList().ForEach(p => p.Release());
        pool.Rent(5 << 20).Release();

        var before = GC.GetAllocatedBytesForCurrentThread();
        pool.Rent(5 << 20).Release();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 10);
        Assert.InRange(pool.RetainedBytes, 5 << 20, 8 << 20);
    }

    [Fact]
    public void Memory_of_small_buffers_serves_large_ones_afterwards()
    {
        var pool = new PayloadPool();
        var small = Enumerable.Range(0, 1000).Select(_ => pool.Rent(4000)).ToList();
        var taken = pool.AllocatedBytes;
        small.ForEach(p => p.Release());

        var large = Enumerable.Range(0, 3).Select(_ => pool.Rent(900_000)).ToList();

        Assert.Equal(taken, pool.AllocatedBytes);
        large.ForEach(p => p.Release());
    }

    [Fact]
    public void A_large_slice_shares_the_memory_of_its_payload_until_released()
    {
        var pool = new PayloadPool();
        var whole = pool.Rent(1000);
        for (var i = 0; i < whole.Length; i++)
            whole.Span[i] = (byte)i;

        var part = whole.Extract(10, 900);
        whole.Release();
        pool.Rent(1000).Span.Fill(0xFF);

        Assert.Equal(Enumerable.Range(10, 900).Select(static i => (byte)i), part.Span.ToArray());
        Assert.Equal(whole.CapacityBytes, part.CapacityBytes);
        var idle = pool.RetainedBytes;
        part.Release();
        Assert.Equal(idle + part.CapacityBytes, pool.RetainedBytes);
        Assert.Throws<InvariantBrokenException>(() => whole.Span.Length);
    }

    [Fact]
    public void A_small_slice_is_copied_and_does_not_retain_its_payload()
    {
        var pool = new PayloadPool();
        var whole = pool.Rent(100_000);
        whole.Span.Fill(7);

        var part = whole.Extract(10, 100);

        Assert.False(part.Span.Overlaps(whole.Span));
        Assert.Equal(whole.Span.Slice(10, 100), part.Span);
        Assert.True(part.CapacityBytes < 1000);
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(0, -1)]
    [InlineData(0, 101)]
    [InlineData(100, 1)]
    [InlineData(101, 0)]
    public void A_slice_must_be_within_the_bounds_of_its_payload(int start, int length)
    {
        var whole = new PayloadPool().Rent(100);

        Assert.Throws<ArgumentOutOfRangeException>(() => whole.Extract(start, length));
    }

    [Fact]
    public void Buffer_stays_out_of_the_pool_while_someone_holds_a_reference()
    {
        var pool = new PayloadPool();
        var payload = pool.Rent(100);
        payload.AddReference();
        payload.Span.Fill(1);

        payload.Release();
        var other = pool.Rent(100);
        other.Span.Fill(2);

        Assert.NotSame(payload, other);
        Assert.All(payload.Span.ToArray(), b => Assert.Equal(1, b));
    }

    [Fact]
    public void Pool_keeps_no_more_idle_bytes_than_its_bound_when_all_is_returned()
    {
        var pool = new PayloadPool(retainedBytesMax: 1 << 20);
        var payloads = Enumerable.Range(0, 200).Select(i => pool.Rent(1000 * i)).ToList();
        Assert.True(pool.AllocatedBytes > 10 << 20);

        payloads.ForEach(p => p.Release());

        Assert.InRange(pool.RetainedBytes, 1, 1 << 20);
        Assert.Equal(pool.RetainedBytes, pool.AllocatedBytes);
    }

    [Fact]
    public void Pool_that_retains_no_memory_allocates_no_slabs()
    {
        var pool = new PayloadPool(retainedBytesMax: 0);
        pool.Rent(1000).Release();
        Assert.Equal((0, 0), (pool.AllocatedBytes, pool.RetainedBytes));
    }

    /// <summary>For any order of rents and returns, buffers never overlap or leak.</summary>
    [Fact]
    public void Buffers_never_overlap_and_all_memory_comes_back()
    {
        var step = Gen.Select(
            Gen.Int[0, 3],
            Gen.OneOf(Gen.Int[0, 300], Gen.Int[0, 20_000], Gen.Int[0, 4 << 20]),
            Gen.Int[0, 1 << 20]
        );
        step.Array[1, 120]
            .ForAll(
                steps =>
                {
                    var pool = new PayloadPool(retainedBytesMax: 3 << 20);
                    var rented = new List<(Payload Payload, byte Mark)>();
                    var inUse = 0L;
                    foreach (var (kind, length, pick) in steps)
                    {
                        if (kind > 0 || rented.Count == 0)
                        {
                            var mark = (byte)(pick + rented.Count);
                            var payload = pool.Rent(length);
                            payload.Span.Fill(mark);
                            rented.Add((payload, mark));
                            inUse += payload.CapacityBytes;
                        }
                        else
                        {
                            inUse -= Return(rented, pick % rented.Count);
                        }

                        Assert.Equal(pool.AllocatedBytes, inUse + pool.RetainedBytes);
                    }

                    while (rented.Count > 0)
                        Return(rented, rented.Count / 2);
                    Assert.InRange(pool.RetainedBytes, 0, 3 << 20);
                    Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
                },
                runs: 30
            );
    }

    [Fact]
    public void Threads_may_rent_and_return_at_once()
    {
        var pool = new PayloadPool();
        Parallel.For(0, 8, worker =>
        {
            var random = new Random(worker);
            var kept = new Queue<Payload>();
            for (var i = 0; i < 5_000; i++)
            {
                var payload = pool.Rent(random.Next(30_000));
                payload.Span.Fill((byte)worker);
                kept.Enqueue(payload);
                if (kept.Count < 20)
                    continue;
                var oldest = kept.Dequeue();
                Assert.False(oldest.Span.ContainsAnyExcept((byte)worker));
                oldest.Release();
            }

            foreach (var payload in kept)
                payload.Release();
        });

        Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
    }

    [Fact]
    public void Releasing_too_often_is_an_internal_error()
    {
        var payload = new PayloadPool(poisonOnReturn: true).Rent(10);
        payload.Release();

        Assert.Throws<InvariantBrokenException>(payload.Release);
        Assert.False(payload.TryAddReference());
    }

    private static long Return(List<(Payload Payload, byte Mark)> rented, int position)
    {
        var (payload, mark) = rented[position];
        rented.RemoveAt(position);
        Assert.False(payload.Span.ContainsAnyExcept(mark));
        var bytes = payload.CapacityBytes;
        payload.Release();
        return bytes;
    }
}
