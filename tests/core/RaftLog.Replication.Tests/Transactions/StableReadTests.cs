using RaftLog.Replication.Reading;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>Reads with read_committed isolation.</summary>
public sealed class StableReadTests : IDisposable
{
    private readonly Broker _broker = new(new MemoryDisk());
    private readonly TransactionSteps _steps;

    public StableReadTests() => _steps = TransactionSteps.On(_broker);

    public void Dispose() => _broker.Dispose();

    [Fact]
    public void The_earliest_open_transaction_holds_readers_back()
    {
        _steps.Write(-1, -1, epoch: -1, isTransactional: false);
        _steps.Write(7, 0);
        _steps.Write(8, 0);
        _steps.Write(9, 0);
        _steps.Write(7, 1);
        _steps.End(8, commits: true);
        Assert.Equal((ReadStatus.Ok, 1, ""), _steps.Read(0));
        Assert.Equal((ReadStatus.Ok, 4, ""), _steps.Read(4));

        _steps.End(7, commits: true);
        Assert.Equal((3, 7), _steps.Ends);
        _steps.End(9, commits: true);
        Assert.Equal((8, 8), _steps.Ends);
    }

    [Fact]
    public void A_read_lists_the_aborted_transactions_of_its_own_batches()
    {
        _steps.Write(7, 0);
        _steps.Write(8, 0);
        _steps.End(8, commits: false);
        _steps.Write(8, 1);
        _steps.End(8, commits: true, timeMs: 2);
        _steps.Write(7, 1);
        _steps.End(7, commits: false);

        Assert.Equal((ReadStatus.Ok, 7, "7@0 8@1"), _steps.Read(0));
        Assert.Equal(
            ["7@0", "8@1", "8@1", "", "", "7@0", "7@0"],
            Enumerable.Range(0, 7).Select(from => _steps.Read(from, bytesMax: 1).Aborted)
        );
    }

    [Fact]
    public void A_trim_into_an_open_transaction_leaves_the_rest_unstable_and_then_aborted()
    {
        for (var sequence = 0; sequence < 3; sequence++)
            _steps.Write(7, sequence);

        _steps.Trim(2);
        Assert.Equal((2, 3), _steps.Ends);
        _steps.End(7, commits: false);
        Assert.Equal((ReadStatus.Ok, 4, "7@0"), _steps.Read(2));
    }

    [Fact]
    public void Aborted_transactions_are_trimmed_with_their_records_except_for_reads_in_progress()
    {
        for (var i = 0; i < 50; i++)
        {
            _steps.Write(7, i);
            _steps.End(7, commits: false, timeMs: i);
        }

        var (before, end) = (_steps.Partition.Status, new Offset(100));
        _steps.Trim(21);
        Assert.Equal(40, _steps.Partition.AbortedBetween(Offset.Zero, end).Count);
        _steps.Partition.Compaction.Compactor.ForgetAborted(new Offset(98));
        Assert.Equal(
            new AbortedTransaction(7, end - 2, end - 1),
            Assert.Single(_steps.Partition.AbortedBetween(Offset.Zero, end))
        );
        Assert.Equal(50, before.AbortedBetween(Offset.Zero, end).Count);
    }
}
