using System.Runtime.CompilerServices;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// Checks that a partition's backlog starves no other partition of its leader, and that offline partitions block no
/// others.
/// </summary>
internal static class BacklogCheck
{
    /// <summary>A partition-level error can also delay a partition, but not on every attempt.</summary>
    private const int Attempts = 3;

    internal static async Task RunAsync(ModelRunState scene, bool usesReader, CancellationToken stop)
    {
        var online = await scene.Cluster.FindBacklogAsync(stop);
        await using var client = scene.NewClient("backlog");
        for (var starved = 0; ; )
        {
            try
            {
                // A reader needs the start offsets of all partitions.
                if (
                    await FindStarvedAsync(ReadAsync(client, usesReader && scene.Cluster.IsWhole, stop), online)
                    is not { } detail
                )
                    return;
                if (++starved < Attempts)
                    continue;
                scene.History.Fail(Check.Progress, detail);
                return;
            }
            catch (RaftLogException e)
            {
                scene.History.Note("backlog", e.Message);
                await scene.Clock.NextTick;
            }
        }
    }

    private static async IAsyncEnumerable<int> ReadAsync(
        RaftLogClient client,
        bool usesReader,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        if (usesReader)
        {
            await using var reader = client.CreateReader<string, string>(
                ModelCluster.BacklogTopic,
                new() { FetchBytesMax = 1 }
            );
            await foreach (var record in reader.ReadAsync(Position.Earliest, until: null, stop))
                yield return record.Partition;
        }
        else
        {
            await using var consumer = client.CreateConsumer<string, string>(
                new()
                {
                    GroupId = "backlog",
                    Partitions =
                    [
                        .. Enumerable
                            .Range(0, ModelCluster.BacklogPartitions)
                            .Select(static p => new TopicPartition(ModelCluster.BacklogTopic, p)),
                    ],
                    AckMode = AckMode.Manual,
                    FetchBytesMax = 1,
                    FetchWaitMax = ModelRunState.FetchWait,
                }
            );
            await foreach (var record in consumer.ReadAsync(stop))
                yield return record.Partition;
        }
    }

    private static async Task<string?> FindStarvedAsync(
        IAsyncEnumerable<int> partitionsOfRecords,
        ILookup<int, int> online
    )
    {
        var counts = new int[ModelCluster.BacklogPartitions];
        await foreach (var partition in partitionsOfRecords)
        {
            if (++counts[partition] < ModelCluster.BacklogBatches)
                continue;
            foreach (
                var other in online.Where(broker => broker.Contains(partition)).SelectMany(static broker => broker)
            )
            {
                if (counts[other] == 0)
                    return $"partition {partition} of the backlog was read to its end before partition {other} of the same leader got a record";
            }

            if (online.SelectMany(static broker => broker).All(p => counts[p] >= ModelCluster.BacklogBatches))
                break;
        }

        return null;
    }
}
