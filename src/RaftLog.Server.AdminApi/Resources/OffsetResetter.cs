using Microsoft.AspNetCore.Http;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Resets a consumer group's offsets in one topic. A dry run skips only the commit and requires the same ACLs. Nothing
/// is committed unless every partition's new offset is known.
/// </summary>
internal static class OffsetResetter
{
    internal static async Task<MoveEffect> ResetAsync(ApiRequest request, OffsetMove reset)
    {
        request.Caller.Require(ApiKey.OffsetCommit, AclOperation.Read, AclResource.Group, request.Name);
        var topic = request.Topic(reset.Topic, ApiKey.OffsetCommit, AclOperation.Read);
        Validate(reset);
        var named = reset.Plan?.Select(static step => step.Partition)
            ?? reset.Partitions
            ?? Enumerable.Range(0, topic.Partitions.Length);
        List<int> partitions =
        [
            .. named.Distinct().Order().Select(partition => ApiRequest.PartitionOf(topic, partition)),
        ];
        var group = await DescribedGroup.FindAsync(request);
        var effects = await PlanAsync(request, reset, group, topic, partitions);
        var warning = reset.To == OffsetResetTarget.Time ? await FindUntimedAsync(request, topic, effects) : null;
        var obstacle =
            group.Members.Count == 0
                ? null
                : $"Group '{request.Name}' has {(group.Members.Count == 1 ? "a member" : $"{group.Members.Count} members")}, so its offsets cannot be reset. Stop its consumers first.";
        if (reset.DryRun)
            return new MoveEffect(IsApplied: false, obstacle, effects, warning);
        if (obstacle is not null)
            throw new ApiException(StatusCodes.Status409Conflict, ErrorCode.NonEmptyGroup, obstacle);

        var rows = effects.ConvertAll(static effect => new OffsetCommitRequest.Partition
        {
            PartitionIndex = effect.Partition,
            CommittedOffset = effect.After.Value,
        });
        var commit = new OffsetCommitRequest
        {
            GroupId = request.Name,
            Topics = [new() { Name = topic.Name, Partitions = rows }],
        };
        var change =
            $"offsets of {topic.Name}: {string.Join(", ", effects.Select(static effect => $"{effect.Partition} from {effect.Before?.Value ?? -1} to {effect.After.Value}"))}";
        var audit = ($"group {request.Name}", change);
        var error =
            group.Type == ShareGroupQueries.Type
                ? await ShareGroupQueries.ResetAsync(request, group.Coordinator, topic.Name, effects, audit)
                : ErrorOf(
                    await request.Services.Calls.ChangeAsync<OffsetCommitResponse>(
                        request.Caller,
                        group.Coordinator,
                        commit,
                        version: 8,
                        audit,
                        ErrorOf
                    )
                );
        return error != ErrorCode.None
            ? throw ApiException.Of(error, "The offsets cannot be reset")
            : new MoveEffect(IsApplied: true, null, effects, warning);
    }

    private static async Task<string?> FindUntimedAsync(ApiRequest request, TopicImage topic, List<MovedOffset> effects)
    {
        var cuts = effects.ConvertAll(static each =>
            new LogRange(each.StartOffset.Value, each.EndOffset.Value).TrimBefore(each.Partition, each.After.Value)
        );
        return await UntimedRecords.FindAsync(request, topic, cuts) is { } problem
            ? TrimByTime.ResetWarning(topic.Name, problem)
            : null;
    }

    private static void Validate(OffsetMove reset)
    {
        if (!Enum.IsDefined(reset.To))
            throw ApiException.Invalid("The field 'to' must be one of: start, end, time, offset, shift, plan.");
        if (
            (reset.To is OffsetResetTarget.Plan) != (reset.Plan is not null)
            || reset is { Plan: not null, Partitions: not null }
        )
            throw ApiException.Invalid(
                "The field 'plan' is required if 'to' is plan, and not allowed otherwise. It cannot be combined with 'partitions'."
            );
        if (
            reset.Plan is { } plan
            && (
                plan is []
                || plan.Any(static step => step is null)
                || plan.DistinctBy(static step => step.Partition).Count() < plan.Count
            )
        )
            throw ApiException.Invalid(
                "A plan must list at least one partition, without duplicates. Send the partitions from a dry run's response."
            );
        if (reset.Partitions is [])
            throw ApiException.Invalid("The list of partitions is empty. Omit it to reset all partitions.");
        if (
            (reset.To is OffsetResetTarget.Time or OffsetResetTarget.Offset or OffsetResetTarget.Shift)
            == (reset.Value is null)
        )
            throw ApiException.Invalid(
                "The field 'value' is required if 'to' is time, offset or shift, and not allowed otherwise."
            );
        if (reset is { To: OffsetResetTarget.Time or OffsetResetTarget.Offset, Value.Value: < 0 })
            throw ApiException.Invalid("A time or an offset cannot be negative.");
    }

    private static async Task<List<MovedOffset>> PlanAsync(
        ApiRequest request,
        OffsetMove reset,
        DescribedGroup group,
        TopicImage topic,
        List<int> partitions
    )
    {
        var value = reset.Value?.Value ?? 0;
        var plan = reset.Plan?.ToDictionary(static step => step.Partition) ?? [];
        var starts = await OffsetsAtAsync(Leaders.Earliest);
        var timed = reset.To == OffsetResetTarget.Time ? await OffsetsAtAsync(value) : [];
        var ends = await OffsetsAtAsync(Leaders.Latest);
        return partitions.ConvertAll(partition =>
        {
            var (name, log) = (
                new TopicPartition(topic.Name, partition),
                new LogRange(starts[partition], ends[partition])
            );
            var from = group.PositionIn(name);
            var before = from?.Offset;
            var wanted = reset.To switch
            {
                OffsetResetTarget.Start => log.Start,
                OffsetResetTarget.End => log.End,
                OffsetResetTarget.Time => timed[partition] < 0 ? log.End : timed[partition],
                OffsetResetTarget.Offset => value,
                OffsetResetTarget.Plan => Planned(plan[partition], before),
                _ => (Int128)value
                    + (
                        before
                        ?? throw ApiException.Invalid(
                            $"Group '{request.Name}' has no offset in {name} to shift. Select only the other partitions, or reset to a specific offset."
                        )
                    ),
            };
            var planned = OffsetReset.Plan(name, log, from, wanted);
            return new MovedOffset(
                partition,
                before,
                planned.To,
                log.Start,
                log.End,
                from is null ? null : new ConsumerLag(name, from, log).Records.Exact,
                log.End - planned.To,
                planned.Skipped,
                planned.Repeated,
                planned.IsUpperBound
            );
        });

        // Accept a partition whose planned offset is already committed, so that a request can be retried after a lost
        // response.
        long Planned(PlannedOffset step, long? now) =>
            now == step.Before?.Value || now == step.After.Value
                ? step.After.Value
                : throw new ApiException(
                    StatusCodes.Status409Conflict,
                    ErrorCode.InvalidRequest,
                    $"The offset of group '{request.Name}' in {topic.Name}-{step.Partition} has changed since the preview, so no offsets were reset. Review a new preview, then retry."
                );

        Task<Dictionary<int, long>> OffsetsAtAsync(long timestamp) =>
            Leaders.RequireOffsetsAsync(request, topic, partitions, timestamp);
    }

    private static ErrorCode ErrorOf(OffsetCommitResponse response) =>
        response
            .Topics.SelectMany(static topic => topic.Partitions)
            .Select(static row => row.ErrorCode)
            .FirstOrDefault(static error => error != ErrorCode.None);
}
