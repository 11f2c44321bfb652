using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Tests.Log;

/// <summary>A consumer that catches up makes the log read each byte about once.</summary>
public sealed class ReadCostTests
{
    private const int FetchBytes = 1 << 20;

    [Theory]
    [InlineData(1000)]
    [InlineData(64_000)]
    [InlineData(600_000)]
    public void Consecutive_reads_read_little_more_than_they_return(int batchBytes)
    {
        var disk = new SimulatedDisk(1);
        var harness = new LogHarness(disk, new LogOptions { SegmentBytes = 1 << 30, IndexIntervalBytes = 4 << 20 });
        for (var i = 0; i < (12 << 20) / batchBytes; i++)
            harness.AppendData(1, valueBytes: batchBytes);
        harness.Flush();

        var (returned, end) = (0L, harness.Log.EndOffset);
        for (var next = Offset.Zero; next < end; )
        {
            using var batches = new BatchLease();
            Assert.Equal(LogReadStatus.Hit, harness.Log.Read(next, end, FetchBytes, atLeastOne: true, batches));
            Assert.Equal(next, batches.FirstOffset);
            (returned, next) = (returned + batches.TotalBytes, batches.EndOffset);
        }

        Assert.InRange(disk.Counters.BytesRead, returned, returned * 5 / 4);
    }
}
