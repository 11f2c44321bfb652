using RaftLog.Client.Metadata;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Clusters;

/// <summary>A group has read up to offset 8 in a leader epoch that now ends at offset 5.</summary>
public class TruncationTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_group_reads_the_new_records_at_offsets_that_it_had_passed()
    {
        await using var cluster = new BrokerCluster(1);
        await cluster.StartAsync(1);
        var logs = new RecordingLogs();
        await using var earlier = new RaftLogClient(cluster.Brokers.Single().BootstrapServers);
        await earlier.CreateFilledAsync(1, Enumerable.Range(0, 5), "t");
        var options = new ConsumerOptions<string, int> { GroupId = "g", Partitions = [new("t", 0)] };
        int epoch;
        await using (var first = earlier.CreateConsumer(options))
        {
            await first.ReadAsync(Ct).Take(5).ToListAsync(Ct);
            await first.CommitAsync(Ct);
            epoch = (await first.Flow.Offsets.FetchAsync([new(Guid.Empty, "t", 0)], Ct)).Values.Single().LeaderEpoch;
        }

        await CommitAsync(earlier, offset: 8, epoch);
        await cluster.KillAsync(1);
        await cluster.StartAsync(1);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = cluster.Brokers.Single().BootstrapServers,
                LoggerFactory = logs,
            }
        );
        await using var producer = client.CreateProducer<string, int>();
        for (var value = 100; value < 110; value++)
            await producer.SendAsync("t", "k", value, ct: Ct);

        await using (
            var strict = client.CreateConsumer(options with { FailOnOffsetOutOfRange = true, AckMode = AckMode.Manual })
        )
        {
            await Assert.ThrowsAsync<InvalidOffsetException>(() => strict.ReadAsync(Ct).FirstAsync(Ct).AsTask());
            await strict.SeekAsync("t", Position.AtOffsets(new Dictionary<int, long> { [0] = 8 }), Ct);
            Assert.Equal(103, (await strict.ReadAsync(Ct).FirstAsync(Ct)).Value);
        }

        await using var consumer = client.CreateConsumer(options);
        Assert.Equal(100, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value);
        Assert.Contains(logs.Lines, static line =>
            line.Text.Contains("log truncation detected", StringComparison.Ordinal)
        );
    }

    private static async Task CommitAsync(RaftLogClient client, long offset, int epoch)
    {
        var topic = new OffsetCommitRequest.Topic
        {
            Name = "t",
            TopicId = (await client.Admin.DescribeTopicAsync("t", Ct)).Id,
            Partitions = [new() { CommittedOffset = offset, CommittedLeaderEpoch = epoch }],
        };
        using var response = await new Coordinator(client.Core, "g").RequestAsync<
            OffsetCommitRequest,
            OffsetCommitResponse
        >(
            client.Core.Calls,
            new()
            {
                GroupId = "g",
                GenerationIdOrMemberEpoch = -1,
                Topics = [topic],
            },
            client.Options.RequestTimeout,
            Ct
        );
        Assert.Equal(ErrorCode.None, response.Body.Topics[0].Partitions[0].ErrorCode);
    }
}
