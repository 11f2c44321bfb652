using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tests.Tiering;

namespace RaftLog.Replication.Tests.Shares;

/// <summary>Retention in a partition with share groups, on disk and in the object store.</summary>
public sealed class ShareRetentionTests : IShareHost, IShareReaderLookup
{
    private static readonly string Group = new('g', 200);

    private readonly List<ShareRange> _letters = [];
    private bool _hasDeadLetters = true;
    private bool _failsLetters;
    private string[]? _readers = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_records_count_towards_the_size_limit_also_after_a_restart(bool isTiered)
    {
        var settings = SettingsOf(isTiered) with { RetentionBytes = 25_000 };
        TieredBroker first;
        using (first = Open(new TieredBroker(), settings))
        {
            first.Produce(50);
            Start(first, Offset.Zero);
            for (var offset = 0; offset < 50; offset++)
                Accept(first, 1);
            first.Pass(30);
        }

        using var second = Open(new TieredBroker(first.Store, disk: first.Disk), settings);
        second.Pass(30);
        Assert.Equal(0, second.Partition.Status.LogStartOffset.Value);

        second.Produce(70);
        second.Pass(30);

        // About 60 records fit. Evicted records expire in whole rows of the catalog, which may span many objects.
        Assert.InRange(second.Partition.Status.LogStartOffset.Value, isTiered ? 1 : 50, 65);
    }

    [Theory]
    [InlineData(false, ShareRetention.Wait)]
    [InlineData(true, ShareRetention.Wait)]
    [InlineData(false, ShareRetention.DeadLetter)]
    public void Retention_waits_for_the_first_group_and_for_its_progress(bool isTiered, ShareRetention policy)
    {
        _hasDeadLetters = policy == ShareRetention.Wait;
        var settings = SettingsOf(isTiered) with { RetentionMs = 20_000, RetentionBytes = 1, ShareRetention = policy };
        using var broker = Open(new TieredBroker(), settings);
        broker.Produce(50);
        broker.Pass(30);
        Start(broker, Offset.Zero);
        broker.Pass(5);
        Assert.Equal(0, broker.Partition.Status.LogStartOffset.Value);

        Accept(broker, 15);
        broker.Pass(5);

        Assert.Equal(15, broker.Partition.Status.LogStartOffset.Value);
        Accept(broker, 5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Expired_records_are_deleted_only_after_their_letters_or_their_acceptance(bool isTiered)
    {
        var settings = SettingsOf(isTiered) with { RetentionMs = 20_000, ShareRetention = ShareRetention.DeadLetter };
        using var broker = Open(new TieredBroker(), settings);
        broker.Produce(50);
        Start(broker, Offset.Zero);
        var locked = Acquire(broker, 2);
        _failsLetters = true;
        broker.Pass(30);
        Run(broker, done => broker.Partition.Shares.Acknowledge(Group, "a", locked, done));
        broker.Pass(5);
        Assert.Equal(2, broker.Partition.Status.LogStartOffset.Value);

        _failsLetters = false;
        broker.Pass(30);

        Assert.Equal(50, broker.Partition.Status.LogStartOffset.Value);
        Assert.Equal((48, 2), (_letters.Sum(static range => range.Count), _letters.Min(static r => r.First.Value)));
        Assert.Equal(0, broker.Partition.Shares.Progress[0].Totals.Trimmed);
    }

    [Theory]
    [InlineData(ShareRetention.Wait)]
    [InlineData(ShareRetention.DeadLetter)]
    public void Retention_waits_for_a_group_that_has_not_fetched_and_for_the_coordinators(ShareRetention policy)
    {
        var settings = SettingsOf(isTiered: false) with { RetentionMs = 20_000, ShareRetention = policy };
        using var broker = Open(new TieredBroker(), settings);
        broker.Produce(50);
        Start(broker, new Offset(50));
        _readers = [Group, "idle"];
        broker.Pass(30);
        Assert.Equal([0, 50], broker.Partition.Shares.ProgressOfAllReaders.Select(static g => g.LagAt(new(50))));

        _readers = null;
        broker.Pass(5);
        Assert.Equal(0, broker.Partition.Status.LogStartOffset.Value);

        _readers = [Group];
        broker.Pass(5);
        Assert.Equal(50, broker.Partition.Status.LogStartOffset.Value);
    }

    [Theory]
    [InlineData(ShareRetention.Wait, 20_000, true)]
    [InlineData(ShareRetention.DeadLetter, -1, true)]
    [InlineData(ShareRetention.DeadLetter, 20_000, false)]
    public void Records_stop_expiring_as_soon_as_the_configs_change(
        ShareRetention policy,
        long retentionMs,
        bool deletes
    )
    {
        var settings = SettingsOf(isTiered: false) with
        {
            RetentionMs = 20_000,
            ShareRetention = ShareRetention.DeadLetter,
        };
        using var broker = Open(new TieredBroker(), settings);
        broker.Produce(50);
        Start(broker, Offset.Zero);
        _hasDeadLetters = false;
        broker.Pass(30);

        broker.Partition.Configure(
            settings with
            {
                ShareRetention = policy,
                RetentionMs = retentionMs,
                DeletesOldSegments = deletes,
            }
        );
        _hasDeadLetters = true;

        Assert.Equal(Offset.Zero, Acquire(broker, 5)[0].First);
        Assert.Empty(_letters);
    }

    [Fact]
    public void The_age_follows_the_oldest_unfinished_record()
    {
        using var broker = Open(new TieredBroker(), SettingsOf(isTiered: false));
        Start(broker, Offset.Zero);
        broker.Produce(2, static i => 1000 + (i * 500));
        foreach (var expectedMs in (long[])[9000, 8500])
        {
            broker.Pass(2);
            Assert.Equal(expectedMs, AgeMs());
            Accept(broker, 1);
        }

        Assert.Equal(0, AgeMs());

        long? AgeMs() => broker.Partition.Shares.Progress[0].OldestAgeMsAt(new Offset(2), unixMs: 10_000);
    }

    ShareSettings IShareHost.SettingsOf(PublishedPartition partition, string groupId) =>
        new()
        {
            HasDeadLetters = _hasDeadLetters,
            InFlightMax = 20,
            LockDurationMs = int.MaxValue,
        };

    void IShareHost.WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed)
    {
        var isWritten = _hasDeadLetters && !_failsLetters;
        _letters.AddRange(isWritten ? records.Ranges : []);
        completed(new(isWritten, _failsLetters ? "down" : null));
    }

    Task<ILookup<RaftGroupId, string>?> IShareReaderLookup.FindReadersAsync(IReadOnlyList<RaftGroupId> partitions) =>
        Task.FromResult(_readers?.ToLookup(_ => partitions[0]));

    private static PartitionSettings SettingsOf(bool isTiered) =>
        isTiered ? TieredBroker.Evicting : TieredBroker.Evicting with { Tiering = default };

    private static void Run(TieredBroker broker, Action<Action<ShareResult>> operation)
    {
        var result = new TaskCompletionSource<ShareResult>();
        operation(result.SetResult);
        Assert.Equal(ErrorCode.None, broker.Finish(result.Task).Error);
    }

    private static void Start(TieredBroker broker, Offset start) =>
        Run(broker, done => broker.Partition.Shares.Reset(Group, 0, start, done));

    private static List<Acknowledgement> Acquire(TieredBroker broker, int count)
    {
        using var fetch = new ShareFetch(
            Group,
            new("a", count, completesBatches: false, isFirstInResponse: true),
            1 << 20
        );
        Run(broker, done => broker.Partition.Shares.Acquire(fetch, done));
        Assert.Equal(count, fetch.Records.Count);
        return
        [
            .. fetch.Records.Ranges.Select(static r => new Acknowledgement(r.First, r.End, AcknowledgeType.Accept)),
        ];
    }

    private static void Accept(TieredBroker broker, int count)
    {
        var acknowledgements = Acquire(broker, count);
        Run(broker, done => broker.Partition.Shares.Acknowledge(Group, "a", acknowledgements, done));
    }

    private TieredBroker Open(TieredBroker broker, PartitionSettings settings)
    {
        broker.Broker.Host.ServeShareGroups(this);
        return broker.Open(settings);
    }
}
