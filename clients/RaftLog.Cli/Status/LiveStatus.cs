using System.Text.Json;
using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Client.Admin;
using RaftLog.Client.Connections;
using RaftLog.Protocol.Messages;

namespace RaftLog.Cli.Status;

/// <summary>
/// Reads the live status that the admin API shows too, and corrects Metadata responses with it. Metadata keeps
/// naming dead leaders, because clients then find the successors sooner.
/// </summary>
internal static class LiveStatus
{
    /// <summary>Long enough for a broker that waits for a hung peer.</summary>
    private static readonly TimeSpan BackupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Short, because every read waits this long while a majority of the brokers is frozen.</summary>
    private static readonly TimeSpan OtherBrokerTimeout = TimeSpan.FromSeconds(2);

    /// <returns>Null for Apache Kafka and for RaftLog releases that report no live status.</returns>
    internal static async Task<StatusReport?> ReadAsync(AdminClient admin, StatusQuery query, CancellationToken ct)
    {
        var request = new DescribeClusterRequest
        {
            RaftLogStatusQuery = JsonSerializer.Serialize(query, StatusJson.Default.StatusQuery),
        };
        var backups = admin
            .Client.Calls.Candidates(admin.Client.Metadata.View)
            .Select<BrokerAddress, Func<CancellationToken, Task<StatusResponse?>>>(broker =>
                end => TryReadAsync(admin.Client, broker, request, BackupTimeout, end)
            );
        StatusReport? status;
        DescribeClusterResponse response;
        try
        {
            (response, status) = await HedgedRead.RunAsync(
                end => ReadAnyAsync(admin.Client, request, end),
                backups,
                ct
            );
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            return null;
        }

        if (status is not { Controller: null })
            return status;

        // The responding broker may be the one that is cut off, so prefer the view of a broker with a controller.
        var others = await Task.WhenAll(
            response.Brokers.Select(broker =>
                TryReadAsync(admin.Client, new(broker.Host, broker.Port), request, OtherBrokerTimeout, ct)
            )
        );
        return Array.Find(others, static other => other?.Status?.Controller is not null)?.Status ?? status;
    }

    /// <summary>Reads the status of one or all topics, and warns if it rests on stale metadata.</summary>
    internal static async Task<StatusReport?> ReadTopicsAsync(Invocation run, AdminClient admin, string? topic = null)
    {
        var status = await ReadAsync(admin, new StatusQuery(topic), run.Token);
        status.WarnIfStale(run);
        return status;
    }

    internal static void WarnIfStale(this StatusReport? status, Invocation run)
    {
        if (status?.StaleNotice is { } notice)
            run.Terminal.WriteLines($"warning: {notice}");
    }

    /// <summary>Replaces a topic's leaders and ISRs with the live values.</summary>
    internal static TopicDescription Correct(this StatusReport? status, TopicDescription topic) =>
        topic with
        {
            Partitions =
            [
                .. topic.Partitions.Select(
                    (partition, index) =>
                        status.Find(new(topic.Name, index)) is { } live
                            ? partition with
                            {
                                Leader = live.Leader ?? -1,
                                InSyncReplicas = live.InSync,
                            }
                            : partition
                ),
            ],
        };

    internal static PartitionStatusReport? Find(this StatusReport? status, TopicPartition name) =>
        status?.Topics.GetValueOrDefault(name.Topic)?.ElementAtOrDefault(name.Partition);

    internal static BrokerEvidence? FindBroker(this StatusReport? status, int id) =>
        status?.Brokers.FirstOrDefault(broker => broker.Id == id);

    /// <summary>
    /// True if any partition's state rests on stale metadata; null if the cluster does not report that.
    /// </summary>
    internal static bool? IsStale(this StatusReport? status, TopicDescription topic) =>
        status?.Topics.GetValueOrDefault(topic.Name)?.Exists(static partition => partition.IsStale);

    /// <summary>Returns the worst state among the topic's partitions. A stale state is never "ok".</summary>
    internal static string StateOf(this StatusReport? status, TopicDescription topic)
    {
        var conditions = topic
            .Partitions.Select(
                (partition, index) =>
                    status.Find(new(topic.Name, index))?.State
                    ?? HealthRules.ConditionOf(
                        partition.Leader >= 0,
                        partition.InSyncReplicas.Count,
                        partition.Replicas.Count
                    )
            )
            .ToHashSet();
        return conditions.Contains(PartitionCondition.Leaderless) ? "offline"
            : conditions.Contains(PartitionCondition.UnderReplicated) ? "under-replicated"
            : status.IsStale(topic) == true ? "unknown"
            : "ok";
    }

    private static async Task<StatusResponse> ReadAnyAsync(
        ClientCore client,
        DescribeClusterRequest request,
        CancellationToken ct
    )
    {
        var calls = new AdminCalls(client);
        StatusReport? status = null;
        var response = await calls.ReadAnyAsync<DescribeClusterRequest, DescribeClusterResponse>(
            calls.NewDeadline("Reading the cluster status"),
            request,
            body =>
            {
                status = Parse(body);
                return AdminCalls.ProblemOf(body.ErrorCode, body.ErrorMessage);
            },
            ct
        );
        return new(response, status);
    }

    private static async Task<StatusResponse?> TryReadAsync(
        ClientCore client,
        BrokerAddress broker,
        DescribeClusterRequest request,
        TimeSpan limit,
        CancellationToken ct
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(limit);
        try
        {
            using var response = await client.Calls.RequestAsync<DescribeClusterRequest, DescribeClusterResponse>(
                broker,
                request,
                limit,
                timeout.Token
            );
            return Parse(response.Body) is { } status ? new(response.Body, status) : null;
        }
        catch (Exception e) when (e is CallFailedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private static StatusReport? Parse(DescribeClusterResponse response)
    {
        try
        {
            return response.RaftLogStatus.IsEmpty
                ? null
                : JsonSerializer.Deserialize(response.RaftLogStatus.Span, StatusJson.Default.StatusReport);
        }
        catch (JsonException)
        {
            // Another broker implementation may use the same tag.
            return null;
        }
    }

    private sealed record StatusResponse(DescribeClusterResponse Body, StatusReport? Status);
}
