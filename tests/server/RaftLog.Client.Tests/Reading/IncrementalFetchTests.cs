using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Reading;

/// <summary>Fetch sessions against a broker, as seen on the wire.</summary>
public abstract class IncrementalFetchTests : IDisposable
{
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentQueue<FetchRequest> _fetches = new();
    private readonly BrokerUnderTest _broker;

    protected IncrementalFetchTests(BrokerUnderTest broker)
    {
        _broker = broker;
        broker.Proxy.OnRequest = (api, frame) =>
        {
            if (api == ApiKey.Fetch && RequestDecoder.TryDecode(frame, out _, out var body) == DecodeStatus.Done)
                _fetches.Enqueue((FetchRequest)body!);
        };
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _broker.Proxy.OnRequest = null;
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_idle_fetch_of_many_partitions_names_none_and_the_session_is_closed_at_the_end(bool isConsumer)
    {
        await using var client = _broker.Connect();
        var topic = await client.CreateFilledAsync(30, []);
        await using var consumer = client.CreateConsumer(Options(topic));
        await using var reader = client.CreateReader<string, int>(topic, new() { FetchWaitMax = ShortWait });
        var records = (
            isConsumer ? consumer.ReadAsync(Ct) : reader.ReadAsync(Position.Earliest, ct: Ct)
        ).GetAsyncEnumerator(Ct);
        var next = records.MoveNextAsync().AsTask();
        await NextFetchAsync(IsIdle);

        await client.CreateProducer<string, int>().SendAsync(topic, "k", 7, new() { Partition = 17 }, Ct);
        Assert.True(await next);
        var moved = await FetchAsync(static f =>
            f.Topics.Exists(static t => t.Partitions.Exists(static p => p.FetchOffset == 1))
        );
        Assert.Equal((17, 7), (records.Current.Partition, records.Current.Value));
        await records.DisposeAsync();
        await consumer.DisposeAsync();

        Assert.Equal(17, Assert.Single(Assert.Single(moved.Topics).Partitions).Partition);
        await FetchAsync(f => f.SessionEpoch == -1 && f.SessionId == moved.SessionId);
    }

    [Fact]
    public async Task A_read_to_a_fixed_end_opens_no_session()
    {
        await using var client = _broker.Connect();
        await using var reader = client.CreateReader<string, int>(
            await client.CreateFilledAsync(2, [0, 1, 2]),
            new() { PartitionBytesMax = 1 }
        );

        Assert.Equal(6, await reader.ReadAsync(Position.Earliest, Position.End, Ct).CountAsync(Ct));

        Assert.DoesNotContain(_fetches, static f => f.SessionEpoch == 0);
    }

    [Fact]
    public async Task A_session_follows_pauses_and_seeks_and_survives_a_lost_response()
    {
        await using var client = _broker.Connect();
        var topic = await client.CreateFilledAsync(2, []);
        await using var producer = client.CreateProducer<string, int>();
        await using var consumer = client.CreateConsumer(Options(topic));
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        var next = NextValueAsync();
        await NextFetchAsync(IsIdle);

        consumer.Pause([new(topic, 1)]);
        Assert.Equal(
            [1],
            Assert
                .Single((await FetchAsync(static f => f.ForgottenTopicsData.Count > 0)).ForgottenTopicsData)
                .Partitions
        );
        await producer.SendAsync(topic, "k", 7, new() { Partition = 1 }, Ct);
        await NextFetchAsync(IsIdle);
        Assert.False(next.IsCompleted);
        consumer.Resume([new(topic, 1)]);
        Assert.Equal(7, await next);

        await consumer.SeekAsync(topic, Position.Earliest, Ct);
        Assert.Equal(7, await NextValueAsync());

        next = NextValueAsync();
        _broker.Proxy.Plan(ApiKey.Fetch, Fault.CutBeforeResponse);
        await FetchAsync(static f => f is { SessionEpoch: 0, SessionId: not 0 });
        await producer.SendAsync(topic, "k", 8, new() { Partition = 0 }, Ct);
        Assert.Equal(8, await next);

        async Task<int> NextValueAsync() => await records.MoveNextAsync() ? records.Current.Value : -1;
    }

    [Fact]
    public async Task An_evicted_session_is_replaced_without_a_backoff_and_a_closed_one_is_unknown_to_the_broker()
    {
        await using var admin = _broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0]);
        var topicId = (await admin.Core.Metadata.GetTopicAsync(topic, mayCreate: false, Ct)).Id;
        var leader = BrokerAddress.ParseList(_broker.Proxy.Address)[0];
        await using var client = _broker.Connect(static o => o.TimeProvider = new FakeTimeProvider());
        using var connections = new ConnectionSet(client.Core.Services);
        var sessions = new FetchSessions(client.Core, connections);
        await StepAsync(1);
        var evicted = (await StepAsync(1)).SessionId;

        await AskAsync(evicted, epoch: -1);
        var (replacement, hasRecords) = await StepAsync(0);
        await sessions.CloseAsync();

        Assert.True(hasRecords);
        Assert.DoesNotContain(replacement, (int[])[0, evicted]);
        await Waiting.UntilAsync(async () =>
            await AskAsync(replacement, epoch: 1000) == ErrorCode.FetchSessionIdNotFound
        );

        async Task<(int SessionId, bool HasRecords)> StepAsync(long offset)
        {
            var limits = new FetchLimits(ShortWait, 1000, 1000, Isolation.ReadUncommitted);
            var fetch = sessions.Start(
                leader,
                [offset],
                o => new FetchPosition(new TopicPartition(topic, 0), topicId, o),
                limits,
                Ct
            );
            using var response = await fetch.Response;
            return (response.Body.SessionId, !Assert.Single(fetch.Rows).Data.Records.Bytes.IsEmpty);
        }

        async Task<ErrorCode> AskAsync(int id, int epoch)
        {
            var request = new FetchRequest { SessionId = id, SessionEpoch = epoch };
            using var response = await admin.Core.Calls.RequestAsync<FetchRequest, FetchResponse>(
                leader,
                request,
                admin.Options.RequestTimeout,
                Ct
            );
            return response.Body.ErrorCode;
        }
    }

    [Fact]
    public async Task A_record_above_the_limits_is_not_starved_by_busy_partitions_on_both_sides()
    {
        const int Backlog = 15;
        await using var client = _broker.Connect();
        var topic = await client.CreateFilledAsync(4, []);
        await using var producer = client.CreateProducer<string, string>(
            new() { BatchBytes = 1, Linger = TimeSpan.Zero }
        );
        await using var reader = client.CreateReader<string, string>(
            topic,
            new() { FetchWaitMax = ShortWait, PartitionBytesMax = 100 }
        );
        await using var records = reader.ReadAsync(Position.Earliest, ct: Ct).GetAsyncEnumerator(Ct);
        var first = records.MoveNextAsync().AsTask();
        await NextFetchAsync(IsIdle);
        await producer.SendAsync(topic, "k", "small", new() { Partition = 2 }, Ct);
        Assert.True(await first);

        // The reader is idle while the backlog builds up.
        foreach (var partition in (int[])[2, 0])
        {
            for (var i = 0; i < Backlog; i++)
                await producer.SendAsync(topic, "k", "small", new() { Partition = partition }, Ct);
        }

        await producer.SendAsync(topic, "k", new string('x', 5000), new() { Partition = 1 }, Ct);
        var before = 0;
        while (await records.MoveNextAsync() && records.Current.Partition != 1)
            before++;

        Assert.InRange(before, 0, 6);
    }

    [Fact]
    public async Task The_fetches_of_cancelled_reads_do_not_queue_up()
    {
        const int Reads = 20;
        await using var client = _broker.Connect();
        var topic = await client.CreateFilledAsync(1, [7]);
        await using var consumer = client.CreateConsumer(Options(topic));
        _broker.Proxy.Plan(ApiKey.Fetch, Fault.HoldResponse);
        for (var i = 0; i < Reads; i++)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Ct);
            var reading = consumer.ReadAsync(timeout.Token).FirstAsync(timeout.Token).AsTask();
            await FetchAsync(static _ => true);
            await timeout.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        }

        var last = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        _broker.Proxy.ReleaseHeldResponses();

        Assert.Equal(7, (await last).Value);
        Assert.InRange(_fetches.Count, 2, Reads / 2);
    }

    private static ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Topics = [topic],
            FetchWaitMax = ShortWait,
        };

    private static bool IsIdle(FetchRequest fetch) =>
        fetch is { SessionEpoch: > 0, Topics: [], ForgottenTopicsData: [] };

    /// <summary>Waits for two more such fetches, so that one of them has had its response.</summary>
    private Task NextFetchAsync(Func<FetchRequest, bool> matches)
    {
        _fetches.Clear();
        return Waiting.UntilAsync(() => _fetches.Count(matches) >= 2);
    }

    private async Task<FetchRequest> FetchAsync(Func<FetchRequest, bool> matches)
    {
        await Waiting.UntilAsync(() => _fetches.Any(matches));
        return _fetches.First(matches);
    }
}

public class IncrementalFetchTestsOnRaftLog(RaftLogBroker broker)
    : IncrementalFetchTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class IncrementalFetchTestsOnKafka(KafkaBroker broker) : IncrementalFetchTests(broker);
