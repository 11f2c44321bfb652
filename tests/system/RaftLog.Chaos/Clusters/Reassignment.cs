using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Clusters;

/// <summary>Reassigns partitions through the same API as kafka-reassign-partitions.</summary>
internal static class Reassignment
{
    private static readonly TimeSpan MoveMax = TimeSpan.FromSeconds(30);

    internal static async Task<bool> IsServedAsync(ChaosCluster cluster) =>
        await KafkaCall.IsServedAsync(cluster.BootstrapOf(cluster.Running[0]), ApiKey.AlterPartitionReassignments);

    /// <summary>
    /// Removes a replica, replacing it with a spare broker if there is one, then adds it back as a learner that catches
    /// up.
    /// </summary>
    /// <returns>The error; empty on success.</returns>
    internal static async Task<string> LeaveAndReturnAsync(
        ChaosCluster cluster,
        string topic,
        int partition,
        List<int> replicas,
        int leaver
    )
    {
        var spare = Enumerable.Range(1, cluster.Count).Except(replicas).Take(1);
        var problem = await MoveAsync(cluster, topic, partition, [.. replicas.Where(r => r != leaver), .. spare]);
        return problem.Length > 0 ? problem : await MoveAsync(cluster, topic, partition, replicas);
    }

    /// <summary>Requests a reassignment and waits for it to complete.</summary>
    /// <returns>The error; empty on success.</returns>
    internal static async Task<string> MoveAsync(ChaosCluster cluster, string topic, int partition, List<int> replicas)
    {
        var problem = await BeginAsync(cluster, topic, [(partition, replicas)]);
        return problem.Length > 0 ? problem : await WaitAsync(cluster, topic, partition);
    }

    /// <summary>
    /// Requests reassignments, and retries until all are accepted. Null replicas cancel a partition's reassignment, if
    /// it still has one.
    /// </summary>
    /// <returns>The last error; empty when there is none.</returns>
    internal static async Task<string> BeginAsync(
        ChaosCluster cluster,
        string topic,
        IReadOnlyList<(int Partition, List<int>? Replicas)> targets
    )
    {
        var rows = targets.Select(t => new AlterPartitionReassignmentsRequest.ReassignablePartition
        {
            PartitionIndex = t.Partition,
            Replicas = t.Replicas,
        });
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = 30_000,
            Topics = [new() { Name = topic, Partitions = [.. rows] }],
        };
        var asked = 0;
        var problem = "nobody was asked";
        await Polling.UntilAsync(
            async () =>
            {
                // Every broker forwards to the controller, so skip brokers that do not respond.
                var broker = cluster.BootstrapOf(cluster.Running[asked++ % cluster.Running.Count]);
                try
                {
                    var response = await KafkaCall.RoundTripAsync<
                        AlterPartitionReassignmentsRequest,
                        AlterPartitionReassignmentsResponse
                    >(broker, request, 0);
                    var rejected = response
                        .Responses.SelectMany(t => t.Partitions)
                        .Where(p => p.ErrorCode is not (ErrorCode.None or ErrorCode.NoReassignmentInProgress));
                    problem =
                        response.ErrorCode != ErrorCode.None
                            ? $"{topic}: {response.ErrorCode}"
                            : string.Join(", ", rejected.Select(p => $"{topic}-{p.PartitionIndex}: {p.ErrorCode}"));
                }
                catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException)
                {
                    problem = e.Message;
                }

                return problem.Length == 0;
            },
            MoveMax
        );
        return problem;
    }

    /// <summary>Requests the reassignment of all partitions at once, through any broker.</summary>
    /// <exception cref="IOException">The broker could not be reached.</exception>
    internal static async Task<ErrorCode> BeginAllAsync(string broker, string topic, int partitions, List<int> replicas)
    {
        var rows = Enumerable
            .Range(0, partitions)
            .Select(p => new AlterPartitionReassignmentsRequest.ReassignablePartition
            {
                PartitionIndex = p,
                Replicas = [.. replicas],
            });
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = 30_000,
            Topics = [new() { Name = topic, Partitions = [.. rows] }],
        };
        var response = await KafkaCall.RoundTripAsync<
            AlterPartitionReassignmentsRequest,
            AlterPartitionReassignmentsResponse
        >(broker, request, 0);
        if (response.ErrorCode != ErrorCode.None)
            return response.ErrorCode;
        return response
            .Responses.SelectMany(t => t.Partitions)
            .Select(p => p.ErrorCode)
            .FirstOrDefault(e => e != ErrorCode.None);
    }

    /// <summary>Returns the number of ongoing reassignments that a broker reports; null if the request fails.</summary>
    internal static async Task<int?> CountMovesAsync(string broker)
    {
        try
        {
            var response = await KafkaCall.RoundTripAsync<
                ListPartitionReassignmentsRequest,
                ListPartitionReassignmentsResponse
            >(broker, new ListPartitionReassignmentsRequest { TimeoutMs = 30_000, Topics = null }, 0);
            return response.ErrorCode == ErrorCode.None ? response.Topics.Sum(t => t.Partitions.Count) : null;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException)
        {
            return null;
        }
    }

    private static async Task<string> WaitAsync(ChaosCluster cluster, string topic, int partition)
    {
        var request = new ListPartitionReassignmentsRequest { TimeoutMs = 30_000, Topics = null };
        var isOver = await Polling.UntilAsync(
            async () =>
            {
                try
                {
                    var response = await KafkaCall.RoundTripAsync<
                        ListPartitionReassignmentsRequest,
                        ListPartitionReassignmentsResponse
                    >(cluster.BootstrapOf(cluster.Running[0]), request, 0);
                    return response.ErrorCode == ErrorCode.None
                        && !response.Topics.Any(t =>
                            t.Name == topic && t.Partitions.Any(p => p.PartitionIndex == partition)
                        );
                }
                catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException)
                {
                    return false; // the caller retries
                }
            },
            MoveMax
        );
        return isOver ? "" : $"{topic}-{partition} still moves after {MoveMax.TotalSeconds:F0} s";
    }
}
