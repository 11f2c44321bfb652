using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Resources;
using RaftLog.Server.Cluster.Health;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>
/// Deletes records from the start of a topic's partitions. A dry run requires the same ACL. Nothing is deleted unless
/// every selected partition has a leader and a valid new start offset.
/// </summary>
internal static class TopicTrimmer
{
    internal static async Task<TrimEffect> TrimAsync(ApiRequest request, RecordDeletion trim)
    {
        var topic = request.Topic(request.Name, ApiKey.DeleteRecords, AclOperation.Delete);
        TopicChanges.RequireId(topic, trim.TopicId);
        RequireTrimmable(request, topic);
        var effects = await PlanAsync(request, trim, topic, SelectPartitions(trim, topic));
        if (trim.Before is TrimTarget.Time && await UntimedRecords.FindAsync(request, topic, effects) is { } problem)
            throw ApiException.Conflict(ErrorCode.PolicyViolation, $"{problem} {TrimByTime.Remedy}");
        if (trim.DryRun)
            return new TrimEffect(IsApplied: false, effects);

        var byLeader = effects
            .Where(static effect => effect.Deleted > 0)
            .ToLookup(effect => Leaders.Require(request, topic, effect.Partition));
        var results = await Task.WhenAll(byLeader.Select(led => DeleteAsync(request, topic, led.Key, [.. led])));
        var failures = results.SelectMany(static each => each).OrderBy(static each => each.Partition).ToList();
        return failures.Count == 0
            ? new TrimEffect(IsApplied: true, effects)
            : throw ApiException.Of(
                failures[0].Error,
                $"The trim was not acknowledged for {ReplicaHealthSnapshot.FormatNames(failures.ConvertAll(each => $"{topic.Name}-{each.Partition}"))}",
                $"{failures[0].Error.DefaultMessage()} Any other selected partitions were trimmed."
            );
    }

    /// <summary>Repeats the leader's checks, so that a dry run fails too.</summary>
    private static void RequireTrimmable(ApiRequest request, TopicImage topic)
    {
        var failure = $"Topic '{topic.Name}' cannot be trimmed";
        if (topic.IsInternal)
            throw ApiException.Of(ErrorCode.InvalidTopicException, failure, "it is internal.");
        if (topic.IsMirrored)
            throw ApiException.Of(
                ErrorCode.PolicyViolation,
                failure,
                "it is a mirror. Trim it at the source, or promote it first."
            );
        if (request.Services.Cluster.Configs.TopicSettings(request.Image, topic).CleanupPolicy == CleanupPolicy.Compact)
            throw ApiException.Of(
                ErrorCode.PolicyViolation,
                failure,
                "its cleanup.policy is compact. Tombstones delete single keys, but need disk space. To trim anyway, add delete to the policy."
            );
    }

    private static List<int> SelectPartitions(RecordDeletion trim, TopicImage topic)
    {
        ManagementSteps.RejectNulls(trim.Plan, "plan");
        if (
            (trim.Before is TrimTarget.Plan) != (trim.Plan is not null)
            || trim is { Plan: not null, Partitions: not null }
        )
            throw ApiException.Invalid("Specify 'plan' if and only if 'before' is plan, and then omit 'partitions'.");
        if ((trim.Before is TrimTarget.Time or TrimTarget.Offset) == (trim.Value is null))
            throw ApiException.Invalid("Specify 'value' if and only if 'before' is time or offset.");
        if (trim.Value?.Value < 0 || trim.Plan?.Any(static step => step.NewStartOffset.Value < 0) == true)
            throw ApiException.Invalid("A time or an offset cannot be negative.");
        var named = trim.Plan?.Select(static step => step.Partition)
            ?? trim.Partitions
            ?? Enumerable.Range(0, topic.Partitions.Length);
        var partitions = named.Select(partition => ApiRequest.PartitionOf(topic, partition)).Order().ToList();
        if (partitions.Count == 0 || partitions.Distinct().Count() < partitions.Count)
            throw ApiException.Invalid("List at least one partition, without duplicates.");
        if (trim.Before is TrimTarget.Offset && partitions.Count > 1)
            throw ApiException.Invalid("Offsets are per partition. Select one partition with the offset.");
        return partitions;
    }

    private static async Task<List<TrimmedPartition>> PlanAsync(
        ApiRequest request,
        RecordDeletion trim,
        TopicImage topic,
        List<int> partitions
    )
    {
        var value = trim.Value?.Value ?? 0;
        var plan = trim.Plan?.ToDictionary(static step => step.Partition) ?? [];
        var starts = await Leaders.RequireOffsetsAsync(request, topic, partitions, Leaders.Earliest);

        // Read the ends before the timestamps. Otherwise a record that arrives in between could be deleted although it
        // is newer than the requested time.
        var ends = await Leaders.RequireOffsetsAsync(request, topic, partitions, Leaders.Latest);
        var timed =
            trim.Before is TrimTarget.Time ? await Leaders.RequireOffsetsAsync(request, topic, partitions, value) : [];
        return partitions.ConvertAll(partition =>
        {
            var end = ends[partition];
            var requested = trim.Before switch
            {
                TrimTarget.Offset => value,
                TrimTarget.Plan => plan[partition].NewStartOffset.Value,
                TrimTarget.Time when timed[partition] >= 0 => Math.Min(timed[partition], end),
                _ => end,
            };

            // Do not clamp: a mistyped offset would delete every record.
            if (requested > end)
                throw ApiException.Invalid(
                    $"Offset {requested} is beyond the end of {topic.Name}-{partition}. Specify an offset up to {end}."
                );
            return new LogRange(starts[partition], end).TrimBefore(partition, requested);
        });
    }

    /// <returns>The partitions whose trim the leader did not acknowledge.</returns>
    private static async Task<IEnumerable<(int Partition, ErrorCode Error)>> DeleteAsync(
        ApiRequest request,
        TopicImage topic,
        NodeId leader,
        List<TrimmedPartition> effects
    )
    {
        var rows = effects.ConvertAll(static effect => new DeleteRecordsRequest.DeleteRecordsPartition
        {
            PartitionIndex = effect.Partition,
            Offset = effect.NewStartOffset.Value,
        });
        var change = new DeleteRecordsRequest
        {
            Topics = [new() { Name = topic.Name, Partitions = rows }],
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
        };
        try
        {
            var response = await request.ChangeAsync<DeleteRecordsResponse>(
                leader,
                change,
                version: 2,
                $"topic {topic.Name}"
            );
            return response
                .Topics[0]
                .Partitions.Where(static row => row.ErrorCode != ErrorCode.None)
                .Select(static row => (row.PartitionIndex, row.ErrorCode));
        }
        catch (ApiException e)
        {
            return effects.Select(effect => (effect.Partition, e.Code));
        }
    }
}
