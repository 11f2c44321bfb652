using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Finds the topic ids that a group's offsets belong to. Offsets are fetched by name, so a coordinator that has not yet
/// seen a topic's recreation returns the deleted topic's offsets. The consumer would then skip the first records of the
/// new topic.
/// </summary>
internal static class TopicIdLookup
{
    /// <summary>
    /// Loads the metadata of the partitions' topics, and waits until the coordinator has the same ids. Call it before
    /// fetching offsets.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// A topic does not exist, or the ids still differ at the end of the call timeout.
    /// </exception>
    internal static async Task<Dictionary<string, Guid>> FindAsync(
        ClientCore client,
        Coordinator coordinator,
        IReadOnlyCollection<GroupPartition> partitions,
        CancellationToken ct
    )
    {
        var deadline = client.NewCallDeadline("Looking up topic ids at the group coordinator");
        while (true)
        {
            var ids = new Dictionary<string, Guid>();
            foreach (var topic in partitions.Select(static p => p.Topic).Distinct())
                ids[topic] = (
                    await client.Metadata.GetTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false)
                ).Id;

            // Check only the topics that were assigned by name. If the coordinator assigned a topic by id, it already
            // knows that id.
            string[] unconfirmed =
            [
                .. partitions
                    .Where(p => p.TopicId == Guid.Empty && ids[p.Topic] != Guid.Empty)
                    .Select(static p => p.Topic)
                    .Distinct(),
            ];
            if (unconfirmed.Length == 0)
                return ids;
            Problem problem;
            try
            {
                var request = ClusterMetadata.RequestFor(unconfirmed, mayCreate: false);
                using var response = await coordinator
                    .RequestAsync<MetadataRequest, MetadataResponse>(
                        client.Calls,
                        request,
                        client.Options.RequestTimeout,
                        ct,
                        deadline
                    )
                    .ConfigureAwait(false);
                var other = response.Body.Topics.Find(topic =>
                    IsAnother(topic, ids.GetValueOrDefault(topic.Name ?? ""))
                );
                if (other is null)
                    return ids;
                problem = new Problem(
                    ErrorCode.UnknownTopicId,
                    Detail: $"The coordinator and another broker disagree on the id of topic {other.Name}."
                );
                _ = client.Metadata.RefreshAsync();
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
            }

            if (!problem.IsRetriable)
                throw deadline.Failure(problem);
            await deadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns true if a broker knows each partition's topic under the id that its offsets belong to.
    /// </summary>
    /// <exception cref="CallFailedException">The broker did not respond.</exception>
    internal static async Task<bool> AreCurrentAsync(
        BrokerConnection connection,
        IEnumerable<OwnedPartition> partitions,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var ids = partitions
            .Where(static p => p.TopicId != Guid.Empty)
            .ToLookup(static p => p.Id.Topic, static p => p.TopicId);
        if (ids.Count == 0)
            return true;
        var request = ClusterMetadata.RequestFor([.. ids.Select(static topic => topic.Key)], mayCreate: false);
        using var response = await connection
            .CallAsync<MetadataRequest, MetadataResponse>(request, timeout, ct)
            .ConfigureAwait(false);
        return !response.Body.Topics.Exists(topic => ids[topic.Name ?? ""].Any(id => IsAnother(topic, id)));
    }

    private static bool IsAnother(MetadataResponse.Topic topic, Guid id) =>
        topic.TopicId == Guid.Empty ? topic.ErrorCode.IsRetriable() : topic.TopicId != id;
}
