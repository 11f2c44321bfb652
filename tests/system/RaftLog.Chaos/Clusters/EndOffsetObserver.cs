using RaftLog.Chaos.Histories;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Polls a broker for the end offsets of all partitions, also while it is deposed or isolated, and records them in a
/// history.
/// </summary>
/// <remarks>
/// It does not use librdkafka. While leaders change, its watermarks may give the log's start as the end, and polling
/// with its admin client can crash the process.
/// </remarks>
internal sealed class EndOffsetObserver(string topic, int partitions, History history)
{
    private const long Latest = -1;

    internal Task RunAsync(string broker, int observer, CancellationToken stop) =>
        Polling.UntilAsync(
            async () =>
            {
                await AskAsync(broker, observer);
                return stop.IsCancellationRequested;
            },
            TimeSpan.MaxValue
        );

    private async Task AskAsync(string broker, int observer)
    {
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic }] };
        for (var partition = 0; partition < partitions; partition++)
        {
            request.Topics[0].Partitions.Add(new() { PartitionIndex = partition, Timestamp = Latest });
            history.Record(HistoryEvent.EndAsked(observer, partition));
        }

        try
        {
            var response = await KafkaCall.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(broker, request, 7);
            foreach (var row in response.Topics[0].Partitions.Where(row => row.ErrorCode == ErrorCode.None))
                history.Record(HistoryEvent.EndTold(observer, row.PartitionIndex, row.Offset));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The broker is down or paused.
        }
    }
}
