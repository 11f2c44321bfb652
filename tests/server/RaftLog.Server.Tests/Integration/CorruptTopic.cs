using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.AdminApi;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Storage.Disks;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// A cluster with the topic <c>t</c>, whose one partition is on every broker. Batches with the value
/// <see cref="Marked"/> can be corrupted.
/// </summary>
internal sealed class CorruptTopic(TransactionCluster kafka, int[] brokers) : IAsyncDisposable
{
    internal const string Ranges = "topics/t/partitions/0/corrupt-ranges";
    internal const string Marked = "corrupt-me";

    internal TransactionCluster Kafka => kafka;

    internal BrokerCluster Nodes => kafka.Nodes;

    internal static async Task<CorruptTopic> CreateAsync(int brokerCount, string cleanupPolicy = "delete")
    {
        var topic = new CorruptTopic(
            new TransactionCluster(new BrokerCluster(brokerCount)),
            [.. Enumerable.Range(1, brokerCount)]
        );
        await topic.StartAsync(topic.Brokers);
        var row = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = 1,
            ReplicationFactor = (short)brokerCount,
        };
        row.Configs.Add(new() { Name = "cleanup.policy", Value = cleanupPolicy });
        await topic.Kafka.RoundTripAsync<CreateTopicsResponse>(AdminRequests.Create(row), 7);
        return topic;
    }

    private int[] Brokers => brokers;

    /// <summary>
    /// Produces one batch per argument. A batch is records separated by spaces, each <c>key=value</c>.
    /// </summary>
    internal async Task ProduceAsync(params string[] batches)
    {
        foreach (var batch in batches)
        {
            var builder = new RecordBatchBuilder();
            foreach (var record in batch.Split(' ').Select(static each => each.Split('=')))
                builder.Append(
                    TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
                    Encoding.UTF8.GetBytes(record[0]),
                    Encoding.UTF8.GetBytes(record[1])
                );
            Assert.Equal(
                ErrorCode.None,
                await kafka.ErrorAsync<ProduceResponse>(Batches.Produce("t", 0, builder.ToArray()), 9)
            );
        }
    }

    /// <summary>Stops all brokers, and flips a bit in every marked value on every disk.</summary>
    internal async Task StopAndCorruptAsync()
    {
        await BrokerCluster.EventuallyAsync(() =>
            Nodes
                .Brokers.Select(static broker =>
                    broker
                        .Node.Host.Partitions.SingleOrDefault(static each => each.Name.Topic == "t")
                        ?.Status.HighWatermark.Value
                )
                .Distinct()
                .Count() == 1
        );
        await Task.WhenAll(brokers.Select(Nodes.StopAsync));
        foreach (var disk in brokers.Select(Nodes.DiskOf))
        {
            var folder = disk.ListDirectories("")
                .Single(static name => name.StartsWith("t-0.", StringComparison.Ordinal));
            foreach (
                var name in disk.ListFiles(folder).Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
            )
                Corrupt(disk, $"{folder}/{name}");
        }
    }

    internal Task StartAsync(params int[] ids) =>
        Task.WhenAll(ids.Select(id => Nodes.StartAsync(id, Configure))).WaitAsync(BrokerCluster.WaitTimeout);

    /// <summary>Fetches these offsets until the leader lists as many ranges, all in this state.</summary>
    internal async Task<CorruptRangeList> FindAsync(CorruptRangeState state, params long[] offsets)
    {
        using var api = new ApiClient(Nodes.Brokers.First());
        CorruptRangeList? list = null;
        await BrokerCluster.EventuallyAsync(
            async () =>
            {
                foreach (var offset in offsets)
                    await FetchAsync(offset);
                list = (await api.SettledAsync(Ranges)).As<CorruptRangeList>();
                return list.Ranges.Count == offsets.Length && list.Ranges.All(range => range.State == state);
            },
            $"the ranges are {state}"
        );
        return list!; // the condition held
    }

    /// <summary>The leader's response.</summary>
    internal async Task<FetchResponse.PartitionData> FetchAsync(long offset, int maxWaitMs = 0) =>
        (await kafka.RoundTripAsync<FetchResponse>(Batches.Fetch("t", 0, offset, maxWaitMs), 11, static response =>
                // A new leader omits the row until it knows the high watermark.
                response.Responses
                    is not []
                && response.Only().ErrorCode
                    is not (ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition))).Only();

    public ValueTask DisposeAsync() => kafka.DisposeAsync();

    private static void Configure(BrokerOptions options)
    {
        options.Transactions["transaction.state.log.num.partitions"] = "1";
        options.Transactions["transaction.max.timeout.ms"] = $"{TransactionRequests.LongMs}";
    }

    private static void Corrupt(MemoryDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadWrite);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        var marked = Encoding.UTF8.GetBytes(Marked);
        while (bytes.AsSpan().IndexOf(marked) is >= 0 and var position)
            bytes[position] ^= 1;
        file.Write(bytes, 0);
    }
}
