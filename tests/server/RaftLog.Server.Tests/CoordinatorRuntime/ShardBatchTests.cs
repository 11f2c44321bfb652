using RaftLog.Coordination;
using RaftLog.Protocol;
using RaftLog.Server.CoordinatorRuntime;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

public sealed class ShardBatchTests
{
    [Theory]
    [InlineData(3, 3)]
    [InlineData(6, 4)]
    public void The_records_of_one_request_are_one_batch_up_to_a_megabyte(int records, long inFirstBatch)
    {
        using var bench = new ShardHarness();
        bench.FlushAll();

        bench.Shard.Post(new AppendingCall(bench.Shard, records));
        bench.FlushAll();

        using var first = bench
            .Partition.ReadFromDisk(default, bytesMax: 1, atLeastOne: true, onlyStable: false)
            .Batches!;
        Assert.Equal(inFirstBatch, first.EndOffset.Value);
    }

    private sealed class AppendingCall(CoordinatorShard shard, int records) : ShardCall
    {
        internal override void Serve(HostedMachine machine, in DecisionTime now)
        {
            for (var i = 0; i < records; i++)
                shard.Append([1], new byte[200_000], now.UnixMs);
        }

        internal override void Respond(object response) => Assert.Fail("The call registers no response.");

        internal override void Fail(ErrorCode error) => Assert.Fail($"The call failed with {error}.");
    }
}
