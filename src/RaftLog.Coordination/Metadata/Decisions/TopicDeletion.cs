using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Handles DeleteTopics (key 20), by name or, starting at version 6, by id.</summary>
internal static class TopicDeletion
{
    public static Decision<ImmutableArray<DeleteTopicResult>> Decide(
        MetadataImage image,
        ImmutableArray<TopicToDelete> topics,
        BrokerSettings settings,
        TopicMutationCheck? mutationCheck = null
    )
    {
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        var results = ImmutableArray.CreateBuilder<DeleteTopicResult>(topics.Length);
        var repeatedNames = Repeated(
            topics.Where(static topic => topic.Name is not null).Select(static topic => topic.Name!)
        );
        var repeatedIds = Repeated(
            topics.Where(static topic => topic.Id != Guid.Empty).Select(static topic => topic with { Name = null })
        );
        var seen = new HashSet<Guid>();
        foreach (var requested in topics.Distinct())
        {
            var result = Check(image, requested, repeatedNames, repeatedIds, settings, out var topic);
            if (topic is not null && !seen.Add(topic.Id))
            {
                const string Text = "The provided topic name maps to an ID that was already supplied.";
                result = new(requested.Name, requested.Id, ErrorCode.InvalidRequest, Text);
            }
            else if (
                topic is not null
                && mutationCheck?.Invoke(topic.Name, topic.Partitions.Length) is var (error, text)
            )
            {
                result = new(requested.Name, requested.Id, error, text);
            }
            else if (topic is not null)
            {
                records.Add(new DeleteTopicRecord(topic.Name, topic.Id));
            }

            results.Add(result);
        }

        return new(records.ToImmutable(), results.ToImmutable());
    }

    private static DeleteTopicResult Check(
        MetadataImage image,
        TopicToDelete requested,
        HashSet<string> repeatedNames,
        HashSet<TopicToDelete> repeatedIds,
        BrokerSettings settings,
        out TopicImage? topic
    )
    {
        topic = null;
        var (name, id) = requested;
        if (name is null && id == Guid.Empty)
            return Reject(ErrorCode.InvalidRequest, "Neither topic name nor id were specified.");
        if (name is not null && id != Guid.Empty)
            return Reject(ErrorCode.InvalidRequest, "You may not specify both topic name and topic id.");
        if (name is not null && repeatedNames.Contains(name))
            return Reject(ErrorCode.InvalidRequest, MetadataErrorMessages.DuplicateTopicName);
        if (name is null && repeatedIds.Contains(requested))
            return Reject(ErrorCode.InvalidRequest, "Duplicate topic id.");
        if (!settings.DeleteTopicEnable)
            return Reject(
                ErrorCode.TopicDeletionDisabled,
                "Topic deletion is disabled. Set deleteTopics: true in broker.yaml to allow it."
            );
        TopicImage? found;
        if (name is not null)
        {
            if (!image.TryGetTopic(name, out found))
                return Reject(ErrorCode.UnknownTopicOrPartition, MetadataErrorMessages.UnknownTopicOrPartition);
        }
        else if (!image.TryGetTopic(id, out found))
        {
            return Reject(ErrorCode.UnknownTopicId, MetadataErrorMessages.UnknownTopicId);
        }

        if (found.IsInternal)
        {
            return Reject(ErrorCode.InvalidTopicException, $"Topic '{found.Name}' is internal and cannot be deleted.");
        }

        topic = found;
        return new(found.Name, found.Id);

        DeleteTopicResult Reject(ErrorCode error, string message) => new(name, id, error, message);
    }

    private static HashSet<T> Repeated<T>(IEnumerable<T> values) =>
        [
            .. values
                .GroupBy(static value => value)
                .Where(static group => group.Skip(1).Any())
                .Select(static group => group.Key),
        ];
}
