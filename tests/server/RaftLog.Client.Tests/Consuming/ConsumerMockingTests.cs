using System.Reflection;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>The types that a program's unit tests mock or create.</summary>
public class ConsumerMockingTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public void The_interface_has_every_public_member_of_the_consumer()
    {
        var methods = typeof(Consumer<string, int>).GetMethods(
            BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly
        );
        var declared = typeof(IRaftLogConsumer<string, int>).GetMethods();

        Assert.Equal(
            nameof(IAsyncDisposable.DisposeAsync),
            Assert.Single(methods.ExceptBy(declared.Select(static m => m.Name), static m => m.Name)).Name
        );
    }

    [Fact]
    public void A_test_can_create_records_and_batches_of_one_partition()
    {
        ConsumedRecord<string, string> record = new("orders", 1, 7, "k", "v"),
            tombstone = new("orders", 1, 8, "k", null);

        var batch = new ConsumedBatch<string, string>([record, tombstone]);

        Assert.Equal(
            ("orders", 1, false, true),
            (batch.Topic, batch.Partition, batch[0].IsTombstone, batch[1].IsTombstone)
        );
        Assert.Empty(record.Headers);
        Assert.Throws<InvalidOperationException>(() => batch.Origin);
        Assert.Throws<ArgumentException>(() => new ConsumedBatch<string, string>([]));
        Assert.Throws<ArgumentException>(() =>
            new ConsumedBatch<string, string>([record, record with { Partition = 2 }])
        );
    }

    [Fact]
    public void A_test_can_create_a_format_exception()
    {
        var failure = new RecordFormatException(new("orders", 1, 7, null, [42]), new FormatException());

        Assert.Equal(
            (new TopicPartition("orders", 1), 7L, (byte)42),
            (failure.Partition, failure.Offset, failure.Record.Value![0])
        );
    }

    [Fact]
    public async Task A_test_can_observe_what_a_partition_callback_does()
    {
        Position? sought = null;
        var change = new PartitionsChange([new("orders", 1)], seek: (_, position, _) =>
            Task.FromResult(sought = position)
        );

        await change.SeekAsync("orders", Position.End, Ct);
        await change.CommitAsync(Ct);

        Assert.Same(Position.End, sought);
    }
}
