namespace RaftLog.Client.Tests.Producing;

public class PartitionBatchQueueTests
{
    private const int Histories = 300;

    [Fact]
    public async Task Records_are_written_once_and_in_order_despite_connection_and_leader_faults_and_only_invalid_ones_fail()
    {
        for (var seed = 0; seed < Histories; seed++)
            await RunAsync(seed, delivery: 1_000_000, mayExpire: false);
    }

    [Fact]
    public async Task Expired_records_are_written_at_most_once_and_never_after_later_records()
    {
        for (var seed = 0; seed < Histories; seed++)
            await RunAsync(seed, delivery: 60, mayExpire: true);
    }

    private static async Task RunAsync(int seed, long delivery, bool mayExpire)
    {
        try
        {
            await new BatchQueueHistory(seed, delivery).RunAsync(mayExpire);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"Seed {seed}: {e.Message}", e);
        }
    }
}
