using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

public class StoreRequestTests
{
    [Fact]
    public void Occasional_failures_fail_no_request_and_are_no_outage()
    {
        using var broker = new TieredBroker();
        var (client, random) = (broker.Storage.Client, new Random(1));
        broker.FailStore(_ =>
        {
            Assert.Null(client.Failure);
            return random.Next(20) == 0;
        });

        var listings = broker.Finish(Task.WhenAll(Enumerable.Range(0, 3000).Select(i => client.ListAsync($"{i}/"))));

        Assert.Equal(3000, listings.Length);
        Assert.InRange(client.CountsOf(ObjectOperation.List).Failures, 100, 200);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 7)]
    public void A_request_that_keeps_failing_begins_an_outage_in_which_requests_fail_fast(
        bool isPermanent,
        int attempts
    )
    {
        using var broker = new TieredBroker();
        var client = broker.Storage.Client;

        // The first failure also stops the broker's probe before its listing.
        broker.Store.Intercept = (_, _, _) => throw new ObjectStoreException("Denied.") { IsPermanent = isPermanent };

        Assert.Throws<ObjectStoreException>(() => broker.Finish(client.ListAsync("")));
        Assert.Equal((attempts, "Denied."), (client.CountsOf(ObjectOperation.List).Requests, client.Failure));
        Assert.True(client.ListAsync("").IsFaulted);
    }

    [Fact]
    public void A_missing_object_is_reported_at_once_and_is_no_outage()
    {
        using var broker = new TieredBroker();

        var read = broker.Storage.Client.ReadEnvelopeAsync("a/", new StoredObject("absent", 10));

        Assert.True(read.Exception?.InnerException is ObjectStoreException { IsBadObject: true });
        Assert.Null(broker.Storage.Client.Failure);
    }

    [Theory]
    [InlineData(true, null, "does not return its bytes")]
    [InlineData(false, ObjectOperation.Put, "does not return its bytes")]
    [InlineData(false, ObjectOperation.List, "does not list it")]
    public void Wrong_responses_are_an_outage_until_a_probe_passes(
        bool ignoresRanges,
        ObjectOperation? ignored,
        string cause
    )
    {
        using var broker = new TieredBroker();
        var client = broker.Storage.Client;
        broker.IgnoresRanges = ignoresRanges;
        broker.Store.Intercept = (operation, effect, _) =>
        {
            if (operation != ignored)
                effect();
            return Task.CompletedTask;
        };

        broker.Pass(10);
        broker.Finish(client.ListAsync(""));
        Assert.Matches($"{cause}.*tiering.endpoint", client.Failure);

        (broker.IgnoresRanges, broker.Store.Intercept) = (false, null);
        broker.Pass(10);
        Assert.Null(client.Failure);
        Assert.Equal(["StoreFailed", "StoreRecovered"], broker.Events);
    }

    [Fact]
    public void A_hung_request_is_retried_although_younger_requests_succeed()
    {
        using var broker = new TieredBroker();
        broker.Store.Intercept = (_, _, cancellationToken) =>
            new TaskCompletionSource().Task.WaitAsync(cancellationToken);
        var hung = broker.Storage.Client.DeleteAsync("key");
        broker.Store.Intercept = null;

        for (var second = 0; second < 12; second++)
        {
            broker.Finish(broker.Storage.Client.ListAsync(""));
            broker.Pass(1);
        }

        Assert.True(hung.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(8, true)]
    [InlineData(8, false)]
    [InlineData(1, true)]
    public void A_slow_link_times_nothing_out_and_carries_each_block_once(int readers, bool isSharedEqually)
    {
        const int Records = 400;
        using var broker = new TieredBroker(options: new() { ObjectBytes = 40_000, BlockBytes = 5000 }).Open();
        for (var i = 0; i < readers; i++)
            broker.Produce(Records);
        broker.Produce(20);
        broker.Finish(broker.Partition.Tiering.BackUpAsync());
        broker.Pass(5);
        var link = new SlowLink(broker.Store, isSharedEqually);
        var next = Enumerable.Range(0, readers).ToDictionary(static i => i, static i => new Offset(i * Records));

        for (var second = 0; second < 5000 && next.Count > 0; second++)
        {
            foreach (var (reader, from) in next.ToList())
            {
                var read = broker.Partition.Tiering.ReadAsync(from, 100_000, atLeastOne: true, onlyStable: false);
                using var batches = read.IsCompleted ? broker.Finish(read).Batches : null;
                if ((next[reader] = batches?.EndOffset ?? from).Value >= (reader + 1) * Records)
                    next.Remove(reader);
            }

            link.CarryOneChunk();
            broker.Pass(1);
        }

        var (_, failures, downloaded) = broker.Storage.Client.CountsOf(ObjectOperation.Get);
        Assert.Empty(next);
        Assert.Equal(0, failures);
        Assert.InRange((double)downloaded / broker.Partition.Tiering.Status.RemoteBytes, 0.9, 1.15);
    }

    /// <summary>A link on which a request needs four chunks. Requests take turns, or wait in a queue.</summary>
    private sealed class SlowLink
    {
        private readonly List<(int ChunksLeft, Action? Progress, TaskCompletionSource Done)> _transfers = [];
        private readonly bool _isSharedEqually;

        internal SlowLink(MemoryObjectStore store, bool isSharedEqually)
        {
            _isSharedEqually = isSharedEqually;
            store.Intercept = async (_, effect, cancellationToken) =>
            {
                var done = new TaskCompletionSource();
                _transfers.Add((4, TransferProgress.Current, done));
                await done.Task.WaitAsync(cancellationToken);
                effect();
            };
        }

        internal void CarryOneChunk()
        {
            if (_transfers is not [var (left, progress, done), ..])
                return;
            _transfers.RemoveAt(0);
            progress?.Invoke();
            if (left > 1)
                _transfers.Insert(_isSharedEqually ? _transfers.Count : 0, (left - 1, progress, done));
            else
                done.SetResult();
        }
    }
}
