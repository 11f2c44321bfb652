using System.Diagnostics;
using System.Runtime;
using System.Runtime.InteropServices;
using HdrHistogram;

namespace RaftLog.ClientLoads;

/// <summary>The same loads for any client. Each returns one line of figures.</summary>
internal static class Loads
{
    private const int RatePerSecond = 10_000;
    private const int StoredBytes = 256 << 20;
    private const long MicrosecondsMax = 60_000_000;

    /// <summary>Produces as fast as the client's buffer allows.</summary>
    internal static async Task<string> ProduceAsync(IContender client, LoadOptions options)
    {
        var value = NewValue(options);
        await WarmUpAsync(options, RunAsync);
        var cost = Cost.Now;
        return cost.Since(await RunAsync(options.Duration));

        async Task<long> RunAsync(TimeSpan duration)
        {
            var clock = Stopwatch.StartNew();
            var records = 0L;
            while (clock.Elapsed < duration)
            {
                for (var i = 0; i < 64; i++)
                    await client.EnqueueAsync(value);
                records += 64;
            }

            await client.FlushAsync();
            return records;
        }
    }

    /// <summary>Sends each record after the previous one is acknowledged.</summary>
    internal static async Task<string> SendOneByOneAsync(IContender client, LoadOptions options)
    {
        var value = NewValue(options);
        await WarmUpAsync(options, duration => RunAsync(duration, new LongHistogram(MicrosecondsMax, 3)));
        var latencies = new LongHistogram(MicrosecondsMax, 3);
        var cost = Cost.Now;
        return cost.Since(await RunAsync(options.Duration, latencies)) + Percentiles(latencies);

        async Task<long> RunAsync(TimeSpan duration, LongHistogram histogram)
        {
            var clock = Stopwatch.StartNew();
            var records = 0L;
            for (; clock.Elapsed < duration; records++)
            {
                var start = Stopwatch.GetTimestamp();
                await client.SendAsync(value);
                Record(histogram, start);
            }

            return records;
        }
    }

    /// <summary>
    /// Reads the same records from the start, again and again. Each pass is timed from its first record to its last, so
    /// that creating and closing a consumer does not count.
    /// </summary>
    internal static async Task<string> ConsumeAsync(IContender client, LoadOptions options)
    {
        var stored = StoredBytes / options.RecordBytes;
        var value = NewValue(options);
        for (var i = 0; i < stored; i++)
            await client.EnqueueAsync(value);
        await client.FlushAsync();
        Cost start = default,
            total = default;
        var records = 0L;
        await WarmUpAsync(options, RunAsync);
        await RunAsync(options.Duration);
        return total.Format(records);

        async Task<long> RunAsync(TimeSpan duration)
        {
            (records, total) = (0, default);
            var clock = Stopwatch.StartNew();
            while (clock.Elapsed < duration)
                await client.ReadAsync(Take);
            return records;
        }

        bool Take(byte[] record)
        {
            if (records++ % stored == 0)
                start = Cost.Now;
            if (records % stored != 0)
                return true;
            total += Cost.Now - start;
            return false;
        }
    }

    /// <summary>Open-loop load. Measures latency from a record's scheduled send time until it is consumed.</summary>
    internal static async Task<string> EndToEndAsync(IContender client, LoadOptions options)
    {
        var latencies = new LongHistogram(MicrosecondsMax, 3);
        var (sent, received) = (0L, 0L);
        var (measuredFrom, end) = (long.MaxValue, long.MaxValue);
        var value = NewValue(options);
        var reading = client.ReadAsync(Take);
        await WarmUpAsync(options, SendAsync);
        Volatile.Write(ref end, sent + CountIn(options.Duration));
        Volatile.Write(ref measuredFrom, sent);
        var cost = Cost.Now;
        var measured = await SendAsync(options.Duration);
        await reading;
        return cost.Since(measured) + Percentiles(latencies);

        static long CountIn(TimeSpan duration) => (long)(duration.TotalSeconds * RatePerSecond);

        async Task<long> SendAsync(TimeSpan duration)
        {
            var count = CountIn(duration);
            var start = Stopwatch.GetTimestamp();
            for (var i = 0L; i < count; i++, sent++)
            {
                var due = start + (i * Stopwatch.Frequency / RatePerSecond);
                while (Stopwatch.GetTimestamp() < due)
                    await Task.Delay(1);
                MemoryMarshal.Write(value, due);
                await client.EnqueueAsync(value);
            }

            return count;
        }

        bool Take(byte[] record)
        {
            if (received++ >= Volatile.Read(ref measuredFrom))
                Record(latencies, MemoryMarshal.Read<long>(record));
            return received < Volatile.Read(ref end);
        }
    }

    /// <summary>
    /// Runs until JIT compilation has almost stopped, because it would count as the client's CPU time.
    /// </summary>
    private static async Task WarmUpAsync(LoadOptions options, Func<TimeSpan, Task<long>> runAsync)
    {
        const int Few = 10;
        const int RoundsMax = 6;
        for (
            var (round, compiled) = (0, -1L);
            round < RoundsMax && JitInfo.GetCompiledMethodCount() - compiled > Few;
            round++
        )
        {
            compiled = JitInfo.GetCompiledMethodCount();
            await runAsync(options.WarmUp);
        }
    }

    private static byte[] NewValue(LoadOptions options)
    {
        var value = new byte[options.RecordBytes];
        new Random(1).NextBytes(value);
        return value;
    }

    private static void Record(LongHistogram histogram, long start) =>
        histogram.RecordValue(Math.Clamp((long)Stopwatch.GetElapsedTime(start).TotalMicroseconds, 1, MicrosecondsMax));

    private static string Percentiles(LongHistogram histogram) =>
        $" {histogram.GetValueAtPercentile(50)} {histogram.GetValueAtPercentile(99)}";
}
