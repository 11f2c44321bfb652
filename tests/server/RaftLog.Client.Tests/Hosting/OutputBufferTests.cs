using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.Tests.Hosting;

public sealed class OutputBufferTests
{
    [Fact]
    public void A_small_transaction_takes_the_partitions_in_turn()
    {
        var buffer = new OutputBuffer();
        OwnedPartition[] partitions = [.. Enumerable.Range(0, 3).Select(WithOutput)];

        var served = partitions.Select(_ => Assert.Single(buffer.Next(partitions, bytesMax: 1)!.Records).Partition);

        Assert.Equal(partitions, served.ToArray());

        OwnedPartition WithOutput(int number)
        {
            var partition = new OwnedPartition(new(Guid.Empty, "orders", number), Guid.Empty, start: 1, committed: 0)
            {
                StartAt = Position.Earliest,
                Metadata = "",
            };
            buffer.Put(
                new(partition, new("orders", number, 0, null, null), [new("invoices", null, [1], default)], false)
            );
            return partition;
        }
    }
}
